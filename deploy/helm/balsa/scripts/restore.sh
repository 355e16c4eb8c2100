# Restores a group into its first pod, which the others then join. The value stays set afterwards, so this
# must never put old data into a cluster that lives: not after a lost volume, and not into an added group.
skip() {
  echo "Not restoring: $*"
  exit
}

[ "${POD_NAME##*-}" = 0 ] || skip 'this pod gets its data from the first of its group'
[ -n "$BACKUP" ] || skip 'restore.backup is no longer set'
[ ! -e "$LOG" ] || skip 'the volume has data'

# Restored groups know only their own slots until they are linked.
knows_all_slots() {
  cli "$1" CLUSTER NODES | awk '
    $3 ~ /master/ && $2 !~ /^:/ { for (i = 9; i <= NF; i++) slots += split($i, range, "-") == 2 ? range[2] - range[1] + 1 : 1 }
    END { exit slots < 16384 }'
}

# As for founding a cluster, all peers must be empty: a silent one could have data.
may_restore() {
  waits=no first_group=down
  for host in $(all_nodes); do
    case $host:$(info "$host" raft_state) in
      "$POD_NAME".* | *:uninitialized) ;;
      "$NAME-g$GROUP"-*:up) skip "$host has this group's data" ;;
      "$NAME-g$GROUP"-* | *:loading) waits=yes ;;
      *:up)
        [ "$(info "$host" raft_role)" = leader ] && cli "$host" CLUSTER NODES | grep -q myself || continue
        ! knows_all_slots "$host" || skip "$host belongs to a whole cluster"
        case $host in "$NAME-g0"-*) first_group=restored ;; esac
        ;;
    esac
  done
  [ $waits = no ] && { [ "$GROUP" = 0 ] || [ $first_group = restored ]; }
}

wait_for "this group's other pods to start, and for group 0 to be restored first" may_restore
mkdir -p "${LOG%/*}"
# --force only moves aside what an interrupted restore has left.
exec balsa-backup restore "$BACKUP" --group "$((GROUP + 1))/$GROUP_COUNT" --force \
  --dir "${LOG%/*}" --log-filename "${LOG##*/}" --addr "$POD_NAME.$DOMAIN:6379"
