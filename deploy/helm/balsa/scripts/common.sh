# What the chart's jobs share. They get NAME and DOMAIN, which make the nodes' addresses, the wanted
# GROUP_COUNT and REPLICAS, TLS with the options of the tools, and the passwords.
set -euf

fail() {
  echo "balsa: $*" >&2
  exit 1
}

log_in_with() {
  export BALSA_PASSWORD="$1" REDISCLI_AUTH="$1"
  [ -n "$1" ] || unset REDISCLI_AUTH
}

# The nodes' password has all permissions, also when the default user is off.
client_password=$BALSA_PASSWORD
admin_password=${BALSA_CLUSTER_PASSWORD:-$BALSA_PASSWORD}
log_in_with "$admin_password"

# cli HOST WORD... prints the reply, or why there is none.
cli() { timeout 15 redis-cli $TLS -h "$@" 2>&1 | tr -d '\r'; }

# info HOST FIELD
info() { cli "$1" INFO everything | sed -n "s/^$2://p"; }

# set_config HOST NAME VALUE
set_config() { [ "$(printf %s "$3" | cli "$1" -x "$CONFIG_COMMAND" SET "$2")" = OK ]; }

# node GROUP ORDINAL
node() { echo "$NAME-g$1-$2.$DOMAIN"; }
all_groups() { seq 0 $((GROUP_COUNT - 1)); }
nodes_of() { for ordinal in $(seq 0 $((REPLICAS - 1))); do node "$1" "$ordinal"; done; }
all_nodes() { for number in $(all_groups); do nodes_of "$number"; done; }

members_known_to() { cli "$1" CLUSTER NODES | awk 'length($1) == 40 { sub(/@.*/, "", $2); print $2 }'; }

# Of the addresses on standard input, those of this release that the new size leaves out.
surplus() {
  grep -Ex "$NAME-g[0-9]+-[0-9]+\\.$DOMAIN:6379" | grep -Fvx "$(all_nodes | sed 's/$/:6379/')" | sort -u
}

# wait_for WHAT COMMAND...
wait_for() {
  what=$1
  shift
  "$@" || { echo "Waiting for $what" && until "$@"; do sleep 1; done; }
}
