using WebEtcd.SystemTests.Commands;
using WebEtcd.SystemTests.Harness;
using WebEtcd.Testing;

namespace WebEtcd.SystemTests.Documents;

/// <summary>Runs the steps for own certificates in docs/reference/tls.md unchanged, and checks that they protect the cluster.</summary>
public sealed class SecurityPageTests
{
    private const int StepCount = 3;
    private const string Checks = """
        fail() { echo "FAILED: $1"; exit 1; }
        status() { curl --silent --output /dev/null --write-out '%{http_code}' "$@"; }
        eventually() { for _ in $(seq 600); do eval "$1" && return 0; sleep 0.1; done; fail "$1"; }

        API=https://127.0.0.1:2379/api/v1 ROOT=root:$(cat root.password)
        as_root() { etcdctl --user "$ROOT" "$@" || fail "$*"; }
        as_root role add shop
        as_root role grant-permission shop readwrite shop/ --prefix
        as_root user add shop --no-password
        as_root user grant-role shop shop
        TOKEN=$(curl --silent -u "$ROOT" $API/tokens -d '{"user":"shop","name":"deploy","expires":"90d"}' | jq -r .token)
        bearer="Authorization: Bearer $TOKEN"
        curl --silent -u "$ROOT" -X PUT $API/limits/shop/ -d '{"maxBytes":"100MiB","maxWritesPerSecond":50}'
        curl --silent --fail -H "$bearer" -X PUT -d yes $API/keys/shop/open || fail 'the token cannot write'
        etcdctl --user "shop:$TOKEN" get shop/open || fail 'etcdctl cannot use the token'

        [ "$(status $API/keys/shop/open)" = 401 ] || fail 'a stranger can read'
        [ "$(status http://127.0.0.1:2379/health)" != 200 ] || fail 'the client port works without TLS'
        [ "$(status -H "$bearer" -X PUT -d no $API/keys/other)" = 403 ] || fail 'the token can write outside its role'
        [ "$(curl --silent -H "$bearer" https://127.0.0.1:32379/api/v1/keys/shop/open)" = yes ] || fail 'n3 does not serve the token'
        curl --silent -u "$ROOT" $API/limits | grep 104857600 || fail 'the folder has no limit'
        for path in metrics version health; do
          [ "$(status https://127.0.0.1:2379/$path)" = 200 ] || fail "/$path needs a login"
        done

        openssl verify -x509_strict -purpose sslserver -CAfile ca.pem server.pem || fail 'a strict check refuses the server'
        openssl verify -x509_strict -purpose sslclient -CAfile peer-ca.pem peer.pem || fail 'a strict check refuses a member'
        [ "$(curl --silent https://127.0.0.1:2379/metrics | grep -c '^webetcd_certificate_end.*kind="authority"')" = 2 ] || fail 'an authority is not watched'

        eventually 'grep shop/open n1.log | grep deploy'
        eventually 'ls backups/*.db.enc'
        webetcd snapshot status backups --key-file backup.key || fail 'the key does not open the backup'
        """;

    private static readonly TimeSpan Deadline = TimeSpan.FromMinutes(8);

    [Fact]
    public async Task The_steps_lead_to_a_hardened_cluster()
    {
        Assert.SkipWhen(ServerProgram.TargetIsEtcd, "the documents are about WebEtcd");
        Assert.SkipUnless(IsInstalled("openssl") && IsInstalled("jq"), "needs the commands openssl and jq");
        IEnumerable<string> steps = DocumentCommands.AllOf(SolutionFolder.Path, "docs/reference/tls.md")
            .SkipWhile(block => !block.Text.StartsWith("umask", StringComparison.Ordinal))
            .Take(StepCount)
            .Select(block => block.ToScript());
        await IsolatedShell.RunAsync(CommandStep.ExportTimeLimits + string.Join('\n', steps.Append(Checks)), Deadline);
    }

    internal static bool IsInstalled(string command) =>
        (Environment.GetEnvironmentVariable("PATH") ?? "").Split(Path.PathSeparator).Any(folder => File.Exists(Path.Combine(folder, command)));
}
