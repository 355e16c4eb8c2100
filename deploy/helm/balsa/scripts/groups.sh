# Runs with each revision: gives running nodes the settings that depend on the cluster's size, waits until
# all are voters, links new groups and evens out the slots.
is_voter() {
  # Helm does not delete the job of a revision that has failed.
  [ "$(cat /etc/balsa/revision || echo 0)" -le "$REVISION" ] || { echo 'A later revision has taken over' && exit; }
  cli "$1" RAFT.CONFIG SET peers "$2" >/dev/null
  [ "$(info "$1" raft_is_voting)" = yes ]
}

firsts=
for group in $(all_groups); do
  peers=$(nodes_of "$group" | sed 's/$/:6379/' | paste -sd,)
  # An empty group forms only when all its nodes have the list.
  for host in $(nodes_of "$group"); do is_voter "$host" "$peers" || true; done
  for host in $(nodes_of "$group"); do wait_for "$host to vote" is_voter "$host" "$peers"; done
  firsts="$firsts ${peers%%,*}"
done

lists_members() { [ -n "$(members_known_to "$1")" ]; }
wait_for 'the first node to list the members' lists_members "$(node 0 0)"
absent=$(members_known_to "$(node 0 0)" | surplus)
[ -z "$absent" ] || fail 'these members have no pod:' $absent '- set their groups and replicas again, and shrink afterwards'

if [ "$GROUP_COUNT" -gt 1 ]; then
  # This gives out only slots that no group knows a holder of.
  balsa-admin cluster create $TLS $firsts
  # The ConfigMap has this line for their next start. A node of 0.2 takes it only then.
  for host in $(nodes_of 0); do set_config "$host" raft.slot-config '' || true; done
  balsa-admin cluster balance $TLS "$(node 0 0):6379"
fi
echo "All $((GROUP_COUNT * REPLICAS)) nodes are voters"
