# Run by ChartPodTests in namespaces of its own. It sets DOMAIN, the probes LIVE and READY, and the commands memberN and restoreN.
set -eu
trap '[ $? = 0 ] || tail -n 40 ./*.log | cut -c 1-400' EXIT
fail() { echo "FAILED: $*"; exit 1; }
eventually() {
  for _ in $(seq 600); do
    "$@" && return 0
    grep -qs '^Unhandled exception\|^webetcd: [^w]' ./*.log && break
    sleep 0.2
  done
  fail "$*"
}
probe() { curl --silent --fail --noproxy '*' --max-time 5 --output /dev/null "http://webetcd-$1.$DOMAIN:$2"; }
start() {
  local -n command=member$1
  nsenter --net="/run/netns/pod$1" "${command[@]}" >>"webetcd-$1.log" 2>&1 &
  pids[$1]=$!
}
wipe() {
  kill -KILL "${pids[$1]}"
  wait "${pids[$1]}" 2>/dev/null || true
  eventually is_gone "$1"
  find "data-webetcd-$1" -mindepth 1 -delete
}
is_gone() { [ -z "$(ip netns pids "pod$1")" ]; }
all_ready() { probe 0 "$READY" && probe 1 "$READY" && probe 2 "$READY"; }
as_root() { # host, arguments of etcdctl
  etcdctl --cacert webetcd-client/ca.crt --user "root:$(cat webetcd-root/password)" --dial-timeout 30s --command-timeout 30s \
    --endpoints "https://$1:2379" "${@:2}"
}
# Prints the status of the first answer that a member gives to a write without a user. A pod that waits answers 503.
first_answer() {
  local status=000
  while [ "$status" = 000 ] || [ "$status" = 503 ]; do
    sleep 0.05
    status=$(curl --silent --noproxy '*' --cacert webetcd-client/ca.crt --output /dev/null --write-out '%{http_code}' \
      -X PUT -d x "https://webetcd-$1.$DOMAIN:2379/api/v1/keys/stranger" || true)
  done
  echo "$status"
}
has_backup() { compgen -G 'backups/*.db.enc' >/dev/null; }
unset https_proxy HTTPS_PROXY

mount -t tmpfs none /run
ip link add pods type bridge
ip address add 10.244.0.1/24 dev pods
ip link set pods up
echo '10.244.0.10 webetcd.shop.svc' >hosts
for i in 0 1 2; do
  ip netns add "pod$i"
  ip link add "pod$i" type veth peer name eth0 netns "pod$i"
  ip link set "pod$i" master pods up
  nsenter --net="/run/netns/pod$i" sh -c "ip link set lo up && ip address add 10.244.0.1$i/24 dev eth0 && ip link set eth0 up"
  echo "10.244.0.1$i webetcd-$i.$DOMAIN" >>hosts
done
mount --bind hosts /etc/hosts

echo "A pod that is alone lives, but is not ready"
start 2
eventually probe 2 "$LIVE"
probe 2 "$READY" && fail "one pod of three is ready"

echo "No member ever serves a client without a user"
for i in 0 1 2; do
  first_answer "$i" >"answer$i" &
  strangers[i]=$!
done
start 0
start 1
eventually all_ready
wait "${strangers[@]}"
[ "$(sort -u answer?)" = 401 ] || fail "first answers: $(cat answer?)"

echo "Root writes through the name of the Service, and all members have the key"
as_root webetcd.shop.svc put greeting hello
[ "$(as_root "webetcd-2.$DOMAIN" get greeting --print-value-only)" = hello ] || fail "the key is missing"
[ "$(as_root "webetcd-1.$DOMAIN" member list | grep -c 'started.*https.*false$')" = 3 ] || fail "there are not three voters"
curl --silent --fail --noproxy '*' "http://webetcd-0.$DOMAIN:2381/metrics" >metrics
eventually has_backup

echo "A pod with an empty volume comes back, with the key and a new backup"
wipe 1
rm -r backups/*
start 1
[ "$(first_answer 1)" = 401 ] || fail "the new member serves a client without a user"
eventually all_ready
eventually has_backup

echo "The Jobs restore that backup into empty volumes"
for i in 0 1 2; do wipe "$i"; done
backups=(backups/*.db.enc)
mv "${backups[0]}" backups/chosen
"${restore0[@]}"
"${restore1[@]}"
"${restore2[@]}"
for i in 0 1 2; do start "$i"; done
eventually all_ready
[ "$(as_root "webetcd-0.$DOMAIN" get greeting --print-value-only)" = hello ] || fail "the restored cluster lacks the key"
