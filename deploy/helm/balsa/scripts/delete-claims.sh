# Deletes the volume claims CLAIMS. Kubernetes keeps each until its pod has stopped.
for claim in $CLAIMS; do
  case $(api DELETE "api/v1/namespaces/$namespace/persistentvolumeclaims/$claim") in
    200 | 202 | 404) ;;
    *) fail "cannot delete the claim $claim. Delete it with kubectl" ;;
  esac
done
