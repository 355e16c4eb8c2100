# Enlarges the volume claims CLAIMS to SIZE. Kubernetes cannot change the claim template of a StatefulSet, so
# this then deletes the STATEFUL_SETS without their pods. The upgrade creates them again, and they adopt the pods.
set -eu
account=/var/run/secrets/kubernetes.io/serviceaccount
namespace=$(cat $account/namespace)
server=$KUBERNETES_SERVICE_HOST
case $server in *:*) server="[$server]" ;; esac

# api METHOD PATH [OPTION...] prints the status, and leaves the body in /tmp/reply.
api() {
  method=$1 path=$2
  shift 2
  echo "Authorization: Bearer $(cat $account/token)" |
    curl -sS -m 30 --noproxy '*' --cacert $account/ca.crt -H @- -X "$method" -o /tmp/reply -w '%{http_code}' "$@" \
      "https://$server:$KUBERNETES_SERVICE_PORT/$path"
}

fail() {
  grep -s '"message"' /tmp/reply >&2 || true
  echo "balsa: $*" >&2
  exit 1
}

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
