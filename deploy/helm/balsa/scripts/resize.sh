# Enlarges the volume claims CLAIMS to SIZE. Kubernetes cannot change the claim template of a StatefulSet, so
# this then deletes the STATEFUL_SETS without their pods. The upgrade creates them again, and they adopt the pods.
for query in '?dryRun=All' ''; do
  for claim in $CLAIMS; do
    [ "$(api PATCH "api/v1/namespaces/$namespace/persistentvolumeclaims/$claim$query" \
      -H 'Content-Type: application/merge-patch+json' \
      -d "{\"spec\":{\"resources\":{\"requests\":{\"storage\":\"$SIZE\"}}}}")" = 200 ] ||
      fail "cannot enlarge $claim to $SIZE. It needs room in any quota, and allowVolumeExpansion in its StorageClass. $REPLACE_STEPS"
  done
done
for name in $STATEFUL_SETS; do
  url=apis/apps/v1/namespaces/$namespace/statefulsets/$name
  case $(api DELETE "$url?propagationPolicy=Orphan") in 200 | 202 | 404) ;; *) fail "cannot replace $name" ;; esac
  until [ "$(api GET "$url")" = 404 ]; do sleep 1; done
done
