using WebEtcd.SystemTests.Harness;

namespace WebEtcd.SystemTests.Joining;

/// <summary>Three members with TLS and authentication lose disks. The commands that doctor prints run as printed.</summary>
public sealed class LostDiskTests
{
    private const string Functions = """
        fail() { echo "FAILED: $1"; tail -n 60 screen n?.log; exit 1; }
        retry() { for _ in $(seq 120); do eval "$1" && return 0; sleep 0.5; done; fail "$1"; }
        all=https://localhost:12379,https://localhost:22379,https://localhost:32379
        peers=https://localhost:12380,https://localhost:22380,https://localhost:32380
        founders=n1=https://localhost:12380,n2=https://localhost:22380,n3=https://localhost:32380
        declare -a pids
        start() {
          local n=$1; shift
          webetcd --name n$n --data-dir n$n --tls-secret-file secrets/secret.pem --root-password-file secrets/root.password --bcrypt-cost 4 \
            --listen-client-urls https://localhost:${n}2379 --advertise-client-urls https://localhost:${n}2379 \
            --listen-peer-urls https://localhost:${n}2380 --initial-advertise-peer-urls https://localhost:${n}2380 "$@" >>n$n.log 2>&1 &
          pids[n]=$!
        }
        stop() { for n in "$@"; do kill ${pids[n]} 2>/dev/null; wait ${pids[n]}; done; }
        lose() { stop "$@"; for n in "$@"; do rm -r n$n; done; }
        as_root() { local n=$1; shift; etcdctl --cacert secrets/ca.pem --user root --endpoints https://localhost:${n}2379 "$@"; }
        has_key() { for n in "$@"; do retry "as_root $n get key | grep -q value"; done; }
        doctor() { webetcd doctor --cacert secrets/ca.pem --user root --password "$password" --endpoints $all >screen; grep -q "$1" screen; }
        ask() { retry "(unset ETCDCTL_PASSWORD; doctor '$1')"; ! grep -qF -- "$password" screen || fail 'doctor prints the password'; }

        # Runs the etcdctl commands of the numbered steps, and starts each member that they add.
        follow() {
          mapfile -t commands < <(sed -En 's/^ +[0-9]+\. .*: (etcdctl .*)/\1/p' screen)
          for command in "${commands[@]}"; do
            retry "${command/NEW_ID/${id:-}} >answer"
            if [[ $command =~ member\ add\ n(.) ]]; then
              id=$(awk '/^Member/ { print $2 }' answer)
              start ${BASH_REMATCH[1]} --initial-cluster-state existing --initial-cluster "$(sed -n 's/^ETCD_INITIAL_CLUSTER="\(.*\)"/\1/p' answer)"
            fi
          done
          [ "$(as_root 1 member list | grep -c 'started.*false$')" = 3 ] || fail 'the cluster lacks a voter'
          has_key 1 2 3
        }

        webetcd tls init secrets >/dev/null || exit 1
        password=$(cat secrets/root.password)
        export ETCDCTL_PASSWORD=$password

        """;

    private const string OneAndThenTwoDisks = """
        for n in 1 2 3; do start $n --initial-cluster $founders; done
        retry 'as_root 1 put key value'
        has_key 1 2 3

        lose 3
        start 3 --initial-cluster $founders
        wait ${pids[3]}
        grep -q 'need a quorum.*webetcd doctor.*replace CLIENT_URL' n3.log || fail 'the exit message lacks the quorum or its placeholder'
        ask 'n3 has lost its data'
        rm -r n3
        follow

        lose 2 3
        ask 'Start n1 once'
        stop 1
        start 1 --initial-cluster $founders --force-new-cluster
        follow
        """;

    private const string HalfFinishedRestore = """
        join="--join $peers --cluster-size 3"

        # A start without --join writes root, which does not keep the node out of the cluster.
        start 3
        retry 'as_root 3 get key'
        stop 3
        for n in 1 2 3; do start $n $join; done
        retry 'as_root 1 put key value'
        has_key 1 2 3
        mkdir backups
        retry 'as_root 1 snapshot save backups/a.db'

        lose 1 2 3
        webetcd snapshot restore backups/a.db --data-dir n1 --name n1 --initial-advertise-peer-urls https://localhost:12380 \
          --initial-cluster $founders || fail 'the first restore'
        for n in 1 2 3; do start $n $join; done
        ask 'is half-finished'
        [ "$(grep -c '^  member ' screen)" = 3 ] || fail 'a member is listed twice'
        ! grep -q 'No endpoint answered as\|If a member has a new address' screen || fail 'the plan doubts the members'
        grep -q 'Only if that backup can no longer be restored' screen || fail 'no last resort'
        lose 2 3
        for n in 2 3; do
          command=$(sed -En "s/.*Restore n$n .*: (webetcd .*)/\1/p" screen)
          command=${command/LOCATION/backups}
          eval "${command/DIRECTORY/n$n}" || fail "$command"
          start $n $join
        done
        has_key 1 2 3

        # Now the cluster has served.
        lose 2 3
        for n in 2 3; do start $n $join; done
        ask 'Start n1 once'
        ! grep -q 'snapshot restore' screen || fail 'fresh restores would outvote n1'
        """;

    [Fact]
    public Task The_printed_commands_replace_one_lost_disk_and_two() => RunAsync(OneAndThenTwoDisks);

    [Fact]
    public Task The_printed_commands_finish_a_restore_only_before_its_cluster_has_served() => RunAsync(HalfFinishedRestore);

    private static Task RunAsync(string script)
    {
        Assert.SkipWhen(ServerProgram.TargetIsEtcd, "doctor is WebEtcd's own");
        return Documents.IsolatedShell.RunAsync(Functions + script, TimeSpan.FromMinutes(8));
    }
}
