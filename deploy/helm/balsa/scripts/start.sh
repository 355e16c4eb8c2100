# Starts a node. One that is removed from its group archives its files and exits, and Kubernetes restarts it.
# It must not join again while its pod waits to be deleted, but it must in a later pod. /tmp lasts as long as the pod.
set -eu
for archive in "$LOG".[0-9]*.bak; do
  [ -e "$archive" ] && [ ! -e "$LOG" ] || continue
  [ ! -e /tmp/started ] || touch /tmp/removed
  # Beside the log, they would keep a new group from forming on this volume.
  rm -rf /data/removed
  mkdir /data/removed
  mv "$LOG".* /data/removed
done
touch /tmp/started
[ ! -e /tmp/removed ] || [ -e "$LOG" ] || set -- "$@" --raft.peers '' --raft.init no --raft.follower-proxy yes
[ -z "$ZONE" ] || set -- --availability-zone "$ZONE" "$@"
exec balsa-entrypoint "$@"
