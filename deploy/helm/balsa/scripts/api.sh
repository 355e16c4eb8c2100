# Calls the Kubernetes API with the account of the job.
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
