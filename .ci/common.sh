# What `run` and `scheduled` share. Source it in the root of the checkout.

# install_tools [PACKAGE...] installs what the tests need beyond npm where it may, and these Debian packages.
install_tools() {
  local missing=("$@") module
  command -v redis-server >/dev/null || missing+=(redis-server)
  command -v redis-cli >/dev/null || missing+=(redis-tools)
  command -v ip >/dev/null || missing+=(iproute2)
  [ -x /usr/sbin/slapd ] || missing+=(slapd)
  command -v ldapsearch >/dev/null || missing+=(ldap-utils)
  command -v nft >/dev/null || missing+=(nftables)
  [ -x /usr/sbin/haproxy ] || missing+=(haproxy)
  command -v stunnel4 >/dev/null || missing+=(stunnel4)
  command -v sidekiq >/dev/null || missing+=(ruby-sidekiq)
  for module in celery rq redis django_redis; do
    /usr/bin/python3 -c "import $module" 2>/dev/null || missing+=("python3-${module/_/-}")
  done
  if [ ${#missing[@]} -gt 0 ]; then
    if [ "$(id -u)" = 0 ] && command -v apt-get >/dev/null; then
      echo "Installing ${missing[*]}"
      export DEBIAN_FRONTEND=noninteractive
      apt-get update -qq
      # The tests start what they need; packages must not.
      policy=/usr/sbin/policy-rc.d
      if [ ! -e "$policy" ]; then
        printf '#!/bin/sh\nexit 101\n' >"$policy"
        chmod +x "$policy"
        trap 'rm -f "$policy"' EXIT
      fi
      apt-get install -y -qq --no-install-recommends "${missing[@]}" >/dev/null
    else
      echo "Not installed: ${missing[*]}; tests that need them are skipped"
    fi
  fi

  # Distributions package an older Redis than the one that the newest commands are compared with.
  if [ -z "${REDIS8_SERVER:-}" ] && [ ! -x .redis8/bin/redis-server ]; then
    if command -v micromamba >/dev/null; then
      echo 'Installing Redis 8 into .redis8'
      micromamba create -y -q -p "$PWD/.redis8" --override-channels -c conda-forge 'redis-server=8.8'
    else
      echo 'Not installed: micromamba; tests that need Redis 8 are skipped unless it is on the PATH'
    fi
  fi
  if [ -z "${VALKEY_SERVER:-}" ] && [ ! -x .valkey/bin/valkey-server ] && command -v micromamba >/dev/null; then
    echo 'Installing Valkey 9 into .valkey'
    micromamba create -y -q -p "$PWD/.valkey" --override-channels -c conda-forge 'valkey-server=9' ||
      echo 'Not installed: Valkey; the tests that need it are skipped'
  fi
}

passed=0 failed=0 skipped=0 failures=()

# check TARGET [COMMAND...] runs `make TARGET`, or a command that stands for it, and counts the results.
check() {
  local target=$1 status=0 pass=0 fail=0 skip=0
  shift
  [ $# != 0 ] || set -- make "$target"
  echo "== make $target (after $SECONDS seconds)"
  rm -f .tap/summary .tap/failures
  "$@" || status=$?
  if [ -e .tap/summary ]; then read -r pass _ fail _ skip _ <.tap/summary; fi
  if [ -e .tap/failures ]; then mapfile -t -O "${#failures[@]}" failures <.tap/failures; fi
  if [ "$status" != 0 ]; then
    failures+=("FAILED make $target")
    # A target that fails without a failed test counts as one failure.
    [ "$fail" != 0 ] || fail=1
  fi
  passed=$((passed + pass)) failed=$((failed + fail)) skipped=$((skipped + skip))
}

# Whoever sees only the end of the output learns what failed.
conclude() {
  [ ${#failures[@]} = 0 ] || printf '%s\n' "${failures[@]}"
  echo "Finished in $SECONDS seconds"
  echo "$passed passed, $failed failed, $skipped skipped"
  [ "$failed" = 0 ]
}
