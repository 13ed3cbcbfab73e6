using WebEtcd.SystemTests.Harness;

namespace WebEtcd.SystemTests.Tls;

/// <summary>With a secret file, a client port beyond loopback opens only while authentication is on.</summary>
public sealed class SecretAuthenticationTests
{
    private const string Script = """
        fail() { echo "FAILED: $1"; cat node.log; exit 1; }
        status() { curl --silent --noproxy '*' --cacert secrets/ca.pem --output /dev/null --write-out '%{http_code}' "https://127.0.0.1:2379$1"; }
        serve() {
          webetcd --tls-secret-file secrets/secret.pem --advertise-client-urls https://n1:2379 "$@" >node.log 2>&1 &
          until [ "$(status /health)" = 200 ]; do kill -0 $! || fail 'the node has ended'; sleep 0.2; done
        }
        webetcd tls init secrets || exit 1

        webetcd --tls-secret-file secrets/secret.pem --advertise-client-urls https://n1:2379 >node.log 2>&1 &
        while kill -0 $! 2>/dev/null; do
          [ "$(status /api/v1/keys)" != 200 ] || fail 'the node serves without authentication'
          sleep 0.2
        done
        wait $!
        [ $? = 1 ] || fail 'the node has not ended with code 1'
        grep '^webetcd: Authentication is off.*--root-password-file' node.log || fail 'the refusal does not name the flag'

        serve --root-password-file secrets/root.password
        kill $! && wait $!

        serve
        [ "$(status /api/v1/keys/a)" = 401 ] || fail 'a stranger can read'
        root=root:$(cat secrets/root.password)
        as_root() { etcdctl --cacert secrets/ca.pem --endpoints https://127.0.0.1:2379 --user "$root" "$@" || exit 1; }
        cluster() { curl --silent --fail --noproxy '*' --cacert secrets/ca.pem --user "$1" https://127.0.0.1:2379/api/v1/cluster; }
        as_root user add reader:password
        until cluster "$root" | grep --quiet inUse; do sleep 0.2; done
        shown=$(cluster reader:password) || fail 'a user cannot see the cluster'
        [[ $shown != *inUse* ]] || fail 'a user sees the certificates of clients'

        as_root auth disable
        curl --silent --noproxy '*' --cacert secrets/ca.pem https://127.0.0.1:2379/api/v1/findings | grep 'All keys are open' || fail 'no finding'
        """;

    [Fact]
    public async Task A_node_serves_other_machines_only_with_authentication()
    {
        Assert.SkipWhen(ServerProgram.TargetIsEtcd, "etcd has no secret file");
        await Documents.IsolatedShell.RunAsync(Commands.CommandStep.ExportTimeLimits + Script, TimeSpan.FromMinutes(6));
    }
}
