# Run by ThreeMachinesTests in namespaces of its own. SHARED has the blocks of the manual, and KUBERNETES the programs of Kubernetes.
set -eu
trap '[ $? = 0 ] || tail -n 30 ./*.log | cut -c 1-400' EXIT
fail() { echo "FAILED: $*"; exit 1; }
eventually() {
  for _ in $(seq 1200); do
    "$@" && return 0
    grep -qs '^Unhandled exception\|^webetcd: [^w]' n?.log && break
    sleep 0.2
  done
  fail "$*"
}
scp() { cp "$1" "$2" "${3/://}"; }
status() { curl --silent --max-time 30 --cacert secrets/ca.pem --output /dev/null --write-out '%{http_code}' "$@" || true; }
answers() { [ "$(status "${@:2}")" = "$1" ]; }
# Each further argument names a block "webetcd ... FLAGS", whose flags are added to the usual ones.
start() {
  local command block
  command=$(cat "$SHARED/start.sh")
  for block in "${@:2}"; do command+=$(sed 's/^webetcd \.\.\.//; s#https://chat.example#http://10.55.0.254:9000#' "$SHARED/$block"); done
  nsenter --net="/run/netns/$1" bash -c "cd $1 && HOSTNAME=$1 && $command" >>"$1.log" 2>&1 &
}
is_gone() { [ -z "$(ip netns pids "$1")" ]; }
stop() { kill "-${2:-TERM}" $(ip netns pids "$1"); eventually is_gone "$1"; }
is_ready() { eventually answers 200 "https://$1:2379/readyz"; }
unset http_proxy HTTP_PROXY https_proxy HTTPS_PROXY

mount -t tmpfs none /run
ip link add machines type bridge
ip address add 10.55.0.254/24 dev machines
ip link set machines up
echo '127.0.0.1 localhost' >hosts
for i in 1 2 3; do
  mkdir "n$i"
  ip netns add "n$i"
  ip link add "n$i" type veth peer name eth0 netns "n$i"
  ip link set "n$i" master machines up
  nsenter --net="/run/netns/n$i" sh -c "ip link set lo up && ip address add 10.55.0.$i/24 dev eth0 && ip link set eth0 up"
  echo "10.55.0.$i n$i" >>hosts
done
mount --bind hosts /etc/hosts
. "$SHARED/init.sh"

echo "A process that waits to join answers with TLS"
start n1
eventually answers 200 https://n1:2379/livez
answers 503 https://n1:2379/readyz || fail "one machine of three is ready"

echo "The manual's commands work"
start n2
start n3
for host in n1 n2 n3; do is_ready "$host"; done
# An overloaded machine has findings of its own, such as slow writes. The command must reach the member in any case.
webetcd() { if [ "$1" = doctor ]; then command webetcd "$@" >doctor.log || true; else command webetcd "$@"; fi; }
. "$SHARED/clients.sh"
grep -q '^n3 (https://n3:2379): ' doctor.log || fail "doctor does not reach n3"
grep -qi 'secret\|certificate' doctor.log && fail "doctor has a finding about TLS"
. "$SHARED/user.sh"

echo "kube-apiserver starts meanwhile"
openssl genrsa -out accounts.key 2048 2>/dev/null
echo 'admin-token,admin,1,system:masters' >tokens.csv
"$KUBERNETES/kube-apiserver" --etcd-servers https://n1:2379,https://n2:2379,https://n3:2379 \
  --etcd-cafile secrets/ca.pem --etcd-certfile kube-apiserver.crt --etcd-keyfile kube-apiserver.key \
  --cert-dir kubernetes --bind-address 127.0.0.1 --advertise-address 10.55.0.254 --token-auth-file tokens.csv \
  --service-account-key-file accounts.key --service-account-signing-key-file accounts.key --service-account-issuer https://localhost \
  --service-cluster-ip-range 10.96.0.0/24 --endpoint-reconciler-type none >kube-apiserver.log 2>&1 &
api_server=$!

echo "Strangers get nothing"
answers 401 https://n1:2379/api/v1/keys/greeting || fail "a stranger can read"
answers 000 http://n1:2379/health || fail "the client port works without TLS"

echo "A strict check accepts what both ports serve"
openssl x509 -in secrets/secret.pem -out members.pem
served() { openssl s_client -connect "$1" </dev/null 2>/dev/null | openssl x509; }
for host in n1 n2 n3; do
  served "$host:2379" | openssl verify -x509_strict -purpose sslserver -verify_hostname "$host" -CAfile secrets/ca.pem
  served "$host:2380" | openssl verify -x509_strict -purpose sslserver -verify_hostname "$host" -CAfile members.pem
done
openssl verify -x509_strict -purpose sslclient -CAfile secrets/ca.pem kube-apiserver.crt

echo "Python's gRPC connects"
/usr/bin/python3 - <<'PYTHON'
import etcd3
client = etcd3.client('n2', ca_cert='secrets/ca.pem', user='root', password=open('secrets/root.password').read().strip(), timeout=120)
assert client.get('greeting')[0] == b'hello'
PYTHON

echo "The .NET client connects, through a socket that leads out of the namespace"
cp secrets/ca.pem secrets/root.password "$SHARED"
/usr/bin/python3 - "$SHARED" <<'PYTHON' &
import asyncio, sys

async def pump(reader, writer):
    while data := await reader.read(65536):
        writer.write(data)
    writer.close()

async def forward(reader, writer):
    answers, requests = await asyncio.open_connection('n1', 2379)
    await asyncio.gather(pump(reader, requests), pump(answers, writer), return_exceptions=True)

async def main():
    server = await asyncio.start_unix_server(forward, sys.argv[1] + '/n1.socket')
    open(sys.argv[1] + '/listening', 'w').close()
    await server.serve_forever()

asyncio.run(main())
PYTHON
has_key() { [ -n "$(etcdctl --user "$ROOT" get --keys-only "$1")" ]; }
eventually has_key from-dotnet

echo "kube-apiserver has written as its user"
eventually has_key /registry/namespaces/default
kill -KILL $api_server

echo "Each member refuses a withdrawn certificate"
. "$SHARED/withdraw.sh"
is_refused() {
  ! ETCDCTL_ENDPOINTS="https://$1:2379" ETCDCTL_DIAL_TIMEOUT=1s ETCDCTL_COMMAND_TIMEOUT=1s \
    etcdctl --cert kube-apiserver.crt --key kube-apiserver.key get greeting &&
    grep -q 'it was revoked' "$1.log"
}
for host in n1 n2 n3; do eventually is_refused "$host"; done

echo "The commands health and snapshot work"
eventually webetcd health --cacert secrets/ca.pem --endpoints https://n1:2379,https://n2:2379,https://n3:2379 --timeout 60
etcdctl --user "$ROOT" snapshot save backup.db
ETCD_TLS_SECRET_FILE=secrets/secret.pem webetcd snapshot restore backup.db --name n1 --data-dir restored \
  --initial-cluster n1=https://n1:2380 --initial-advertise-peer-urls https://n1:2380

echo "A team gets its folder, and no other keys"
. "$SHARED/team-role.sh"
. "$SHARED/team-token.sh"
. "$SHARED/team-limit.sh"
eval "$(head -n -1 "$SHARED/team-try.sh")"
eval "$(tail -n 1 "$SHARED/team-try.sh")" 2>&1 | grep -q 'permission denied' || fail "the team can write outside its folder"

echo "The members save backups, and their alerts arrive"
/usr/bin/python3 - >chat.log 2>&1 <<'PYTHON' &
import http.server

class Chat(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        self.rfile.read(int(self.headers.get('Content-Length', 0)))
        self.send_response(204)
        self.end_headers()

http.server.ThreadingHTTPServer(('10.55.0.254', 9000), Chat).serve_forever()
PYTHON
mount -t tmpfs none /var/backups
. "$SHARED/backup-key.sh"
for host in n1 n2 n3; do
  stop "$host"
  . "$SHARED/ready.sh" && fail "the manual's check passes without $host"
  start "$host" backup-flags.sh
  eventually . "$SHARED/ready.sh"
done
has_backups() { . "$SHARED/backup-check.sh" && grep -q 'The last full backup was saved' doctor.log; }
eventually has_backups
. "$SHARED/backup-alert.sh"
[ "$(grep -c 'POST /hooks/etcd' chat.log)" -ge 3 ] || fail "the chat lacks a test message"

echo "The checks around an upgrade work"
. "$SHARED/upgrade-check.sh"
grep -q '^n3 (https://n3:2379): ' doctor.log || fail "doctor does not reach n3"
. "$SHARED/upgrade-save.sh"
eventually . "$SHARED/upgrade-wait.sh"

echo "One member recovers from a lost quorum, and the others join it"
stop n2 KILL
stop n3 KILL
plans_new_cluster() { . "$SHARED/quorum-compare.sh" && grep -q 'member n1.*new single-member cluster' doctor.log; }
eventually plans_new_cluster
stop n1
(cd n2 && . "$SHARED/quorum-aside.sh")
(cd n3 && eval "$(sed s/n2/n3/g "$SHARED/quorum-aside.sh")")
(cd n1 && . "$SHARED/quorum-save.sh")
start n1 backup-flags.sh quorum-flags.sh
is_ready n1
for host in n2 n3; do start "$host" backup-flags.sh; done
for host in n2 n3; do is_ready "$host"; done
stop n1
start n1 backup-flags.sh
eventually . "$SHARED/ready.sh"
for host in n1 n2 n3; do
  eventually answers 200 -H "Authorization: Bearer $TOKEN" "https://$host:2379/api/v1/keys/shop/open"
done
