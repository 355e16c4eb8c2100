# Runs before an upgrade or a rollback changes any pod; if it fails, none changes. It tries the new settings,
# removes the members whose pods will be deleted, and gives the running nodes new passwords.
# The arguments are those of a new node. Nodes that are down do not stop it, since the change may be their repair.

# Starts an empty node with the new image, config and certificates, which joins nothing.
start_trial_node() {
  printf '%s\n' "$CONFIG" >/tmp/balsa.conf
  BALSA_PASSWORD=$client_password balsa-entrypoint --include /tmp/balsa.conf "$@" \
    --raft.peers '' --raft.init no >/tmp/trial.log 2>&1 &
  trial=$!
  trap 'kill $trial 2>/dev/null || true' EXIT
  for _ in $(seq 60); do
    kill -0 $trial 2>/dev/null || break
    [ -z "$(info "$POD_IP" raft_state)" ] || ! is_running "$POD_IP" || return 0
    sleep 1
  done
  cat /tmp/trial.log >&2
  ! grep -q 'raft.standalone-port' /tmp/trial.log || command -v redis-server >/dev/null ||
    fail 'an image of 0.2 has no standalone port. Set a newer image.tag, or standaloneService.enabled=false'
  fail "a node with the new image and config does not start, or cannot be reached on ports 6379 and 8001" \
    "($(cli "$POD_IP" PING)). Correct the values"
}

probe() {
  case $1 in *:*) set -- "[$1]" "$2" ;; esac
  curl -fs -m 5 --noproxy '*' -o /dev/null "http://$1:8001/$2"
}

is_running() { probe "$1" livez; }

# New nodes need not be able to talk to one that serves nobody, as after a wrong certificate.
must_keep_serving() { [ "$ALLOW_DOWNTIME" != true ] && probe "$1" readyz; }

# Logs in to a running node, which may have the former passwords.
log_in() {
  for password in "$admin_password" "${RUNNING_CLUSTER_PASSWORD:-}" "${PREVIOUS_CLUSTER_PASSWORD:-}" \
    "$client_password" "${RUNNING_PASSWORD:-}"; do
    log_in_with "$password"
    reply=$(cli "$1" INFO raft)
    case $reply in
      *'AUTH failed'* | *NOAUTH* | *NOPERM*) ;;
      *raft_state:*) return 0 ;;
      *)
        must_keep_serving "$1" || return 1
        fail "cannot talk to $1 with the new TLS settings: $reply. Change tls.mode one step at a time" \
          "(off, allow, prefer, require), and keep a former CA in ca.crt until no node uses it. Renew an expired" \
          "certificate in its own Secret"
        ;;
    esac
  done
  fail "$1 accepts neither password of the Secret. Add the key previous-cluster-password with the nodes' present" \
    "one. After an interrupted change of passwords, repeat that change instead"
}

check_compatible() {
  level=$(info "$1" raft_feature_level) used=$(info "$1" used_memory)
  [ "${level:-0}" -le "$supported_level" ] ||
    fail "the data is at feature level $level, and this image supports only $supported_level. Keep the newer" \
      "image, or restore an earlier backup into a new release"
  [ "$MEMORY_LIMIT" = 0 ] || [ "${used:-0}" -le $((MEMORY_LIMIT * 3 / 4)) ] ||
    fail "$1 holds $used bytes, too many for a memory limit of $MEMORY_LIMIT. Allow twice the dataset"
  case $TLS_MODE:$(cli "$1" "$CONFIG_COMMAND" GET tls-cluster | tail -n 1) in
    require:no) fail "$1 calls other nodes without TLS. Roll out tls.mode=prefer first" ;;
    off:yes) fail "$1 calls other nodes with TLS. Roll out tls.mode=allow first" ;;
  esac
}

# Tells the groups job of a larger size to end; see groups.sh. Succeeds if none is left.
dismiss_growth() {
  for channel in "$NAME:groups=$GROUP_COUNT" "$NAME:replicas=$REPLICAS"; do
    cli "$1" PUBSUB NUMSUB "$channel" | grep -qx '[1-9][0-9]*' || continue
    cli "$1" PUBLISH "$channel" shrink >/dev/null
    return 1
  done
}

# Succeeds if this pod has joined its group, or will not. The next groups job that wants it sets its peers again.
stop_joining() {
  getent hosts "$1" >/dev/null || return 0
  is_running "$1" && log_in "$1" || return 1
  [ "$(info "$1" raft_state)" != up ] || return 0
  cli "$1" RAFT.CONFIG SET peers '' >/dev/null
  [ "$(info "$1" raft_state)" != joining ]
}

# An earlier change may still add the members that this one drops, after they have been counted.
stop_growth() {
  for host in $running; do
    log_in "$host" && [ "$(info "$host" raft_state)" = up ] || continue
    wait_for 'the groups job of the former size to end' dismiss_growth "$host"
    while sleep 1; do dismiss_growth "$host" || true; done &
    break
  done
  deadline=$(($(date +%s) + 30))
  for group in $(all_groups); do
    for ordinal in $(seq "$REPLICAS" $((${RUNNING_REPLICAS:-0} - 1))); do
      # A subshell, so that a pod that refuses the login can still be removed.
      until (stop_joining "$(node "$group" "$ordinal")") || [ "$(date +%s)" -ge $deadline ]; do sleep 1; done
    done
  done
}

shrink() {
  seed='' members=''
  for host in $running; do
    log_in "$host" && [ "$(info "$host" raft_state)" = up ] || continue
    listed=$(members_known_to "$host")
    [ -z "$listed" ] || seed=${seed:-$host} members="$members $listed"
  done
  if [ -z "$seed" ]; then
    [ -z "$IS_RESTORING" ] || return 0
    for host in "$(node 0 "$REPLICAS")" "$(node "$GROUP_COUNT" 0)"; do
      ! getent hosts "$host" >/dev/null || { log_in "$host" && [ "$(info "$host" raft_state)" = uninitialized ]; } ||
        fail "$host cannot leave, because no member answers. Repair the cluster at its present size first"
    done
    return
  fi
  log_in "$seed"
  leaving=$(printf '%s\n' $members | surplus)
  if [ -n "$leaving" ]; then
    balsa-admin cluster --help | grep -q 'cluster leave' || fail 'an image of 0.2 cannot shrink. Upgrade it first'
    balsa-admin cluster leave $TLS "$seed:6379" $leaving ||
      fail 'not all members could leave, so no pod is deleted. Remove the cause above, and repeat the command'
  fi
  if [ "$GROUP_COUNT" = 1 ] && cli "$seed" RAFT.SLOTS STATE | grep -q '"ranges"'; then
    balsa-admin cluster unshard $TLS "$seed:6379" || echo 'The cluster stays sharded, so CROSSSLOT still applies on the main port'
  fi
}

# Open connections and links stay. A node that is down reads the Secret when it starts.
set_password() {
  for host in $running; do
    log_in "$host" || continue
    set_config "$host" "$1" "$2" || ! is_running "$host" ||
      fail "$host has not taken the new $1. Repeat the command now: the nodes' passwords may differ"
  done
}

start_trial_node "$@"
supported_level=$(info "$POD_IP" raft_feature_level_supported)
if [ -n "$TLS" ] && [ -e /running-tls/ca.crt ]; then
  [ -n "$(TLS="$TLS --cacert /running-tls/ca.crt" && info "$POD_IP" raft_state)" ] || for host in $(all_nodes); do
    ! must_keep_serving "$host" ||
      fail 'the running nodes do not trust the new certificate. First add its CA to ca.crt of the present Secret'
  done
fi

running=
for host in $(all_nodes); do
  is_running "$host" && log_in "$host" || continue
  [ -n "$CONFIG_COMMAND" ] || [ "$BALSA_PASSWORD" = "$admin_password" ] ||
    fail "the nodes' password cannot change while CONFIG is disabled. Remove that rename-command first"
  check_compatible "$host"
  running="$running $host"
done
stop_growth
shrink
for parameter in $MANAGED_PASSWORDS; do
  case $parameter in
    requirepass) set_password requirepass "$client_password" ;;
    *) set_password "$parameter" "$BALSA_CLUSTER_PASSWORD" ;;
  esac
done
echo 'The cluster is ready for the change'
