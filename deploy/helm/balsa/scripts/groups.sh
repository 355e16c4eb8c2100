# Runs with each revision: gives running nodes the settings that depend on the cluster's size, waits until
# all are voters, links new groups and evens out the slots.
is_voter() {
  # Helm does not delete the job of a revision that has failed.
  [ "$(cat /etc/balsa/revision || echo 0)" -le "$REVISION" ] || { echo 'A later revision has taken over' && exit; }
  cli "$1" RAFT.CONFIG SET peers "$2" >/dev/null
  [ "$(info "$1" raft_is_voting)" = yes ]
}

lists_members() { [ -n "$(members_known_to "$1")" ]; }

grow() {
  firsts=
  for group in $(all_groups); do
    peers=$(nodes_of "$group" | sed 's/$/:6379/' | paste -sd,)
    # An empty group forms only when all its nodes have the list.
    for host in $(nodes_of "$group"); do is_voter "$host" "$peers" || true; done
    for host in $(nodes_of "$group"); do wait_for "$host to vote" is_voter "$host" "$peers"; done
    firsts="$firsts ${peers%%,*}"
  done

  wait_for 'the first node to list the members' lists_members "$(node 0 0)"
  absent=$(members_known_to "$(node 0 0)" | surplus)
  [ -z "$absent" ] || fail 'these members have no pod:' $absent '- set their groups and replicas again, and shrink afterwards'

  if [ "$GROUP_COUNT" -gt 1 ]; then
    # If this job has started during a shrink, its dismissal comes within a second.
    sleep 2
    # This gives out only slots that no group knows a holder of.
    balsa-admin cluster create $TLS $firsts
    # The ConfigMap has this line for their next start. A node of 0.2 takes it only then.
    for host in $(nodes_of 0); do set_config "$host" raft.slot-config '' || true; done
    balsa-admin cluster balance $TLS "$(node 0 0):6379"
  fi
  echo "All $((GROUP_COUNT * REPLICAS)) nodes are voters"
}

# Helm deletes this job together with the pods that a later revision drops, which is too late: they could get
# slots or votes meanwhile. So that revision's prepare job announces its size, and any smaller one ends this job.
await_dismissal() {
  channels="$(seq -f "$NAME:groups=%g" 0 $((GROUP_COUNT - 1))) $(seq -f "$NAME:replicas=%g" 0 $((REPLICAS - 1)))"
  while :; do
    for host in $(nodes_of 0); do
      redis-cli $TLS -e -h "$host" SUBSCRIBE $channels 2>&1 |
        { grep -qx message && touch /tmp/dismissed && kill "$1"; } || sleep 0.5
    done
  done
}

grow &
worker=$!
await_dismissal $worker &
wait $worker || { [ -e /tmp/dismissed ] && echo 'A later revision shrinks the cluster'; }
