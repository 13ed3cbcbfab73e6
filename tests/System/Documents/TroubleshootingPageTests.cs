using WebEtcd.SystemTests.Commands;
using WebEtcd.SystemTests.Harness;
using WebEtcd.Testing;

namespace WebEtcd.SystemTests.Documents;

/// <summary>Brings a node into the troubles of docs/troubleshooting.md, and ends them with the commands of that page.</summary>
public sealed class TroubleshootingPageTests
{
    private static readonly TimeSpan Deadline = TimeSpan.FromMinutes(8);

    [Fact]
    public Task A_full_store_takes_writes_again() => RunAsync($"""
        webetcd --quota-backend-bytes 2000000 &
        healthy 2379
        head -c 500000 /dev/zero | tr '\0' x > value
        for key in $(seq 10); do etcdctl put logs/$key < value || break; done
        etcdctl put greeting hello 2>&1 | grep 'database space exceeded' || exit 1
        {Block("etcdctl alarm list").ToScript()}
        etcdctl put greeting < value
        """);

    /// <summary>A real refusal needs hundreds of thousands of keys, so a shell function refuses while the folder has its first key.</summary>
    [Fact]
    public Task A_folder_is_deleted_in_parts() => RunAsync($$"""
        webetcd &
        healthy 2379
        for key in logs/1 logs/2 logs/3 other; do etcdctl put $key value || exit 1; done
        etcdctl() {
          if [ "$*" = "del logs/ --prefix" ] && command etcdctl get logs/1 | grep -q value; then return 1; fi
          command etcdctl "$@"
        }
        {{Block("until etcdctl del").Text}}
        [ "$(etcdctl get '' --prefix --keys-only)" = other ]
        """);

    /// <summary>The dots on the page stand for the member's usual flags. Its port demands a certificate, so /health cannot be asked.</summary>
    [Fact]
    public Task Root_gets_a_new_password_and_keeps_the_keys() => RunAsync($"""
        echo forgotten > old.password
        webetcd --root-password-file old.password &
        healthy 2379
        etcdctl --user root:forgotten put greeting hello || exit 1
        kill $!; wait $!
        {Block("openssl req").Text.Replace("webetcd ...", "webetcd", StringComparison.Ordinal).TrimEnd()} &
        {Block("openssl rand").ToScript()}
        kill $!; wait $!
        webetcd --root-password-file old.password &
        healthy 2379
        etcdctl --user root:forgotten get greeting && exit 1
        etcdctl --user "root:$(cat root.password)" get greeting | grep hello
        """);

    private static async Task RunAsync(string script)
    {
        Assert.SkipWhen(ServerProgram.TargetIsEtcd, "the documents are about WebEtcd");
        await IsolatedShell.RunAsync(CommandStep.ExportTimeLimits + script, Deadline);
    }

    private static DocumentCommands Block(string start) => DocumentCommands.AllOf(SolutionFolder.Path, "docs/troubleshooting.md")
        .First(block => block.Text.StartsWith(start, StringComparison.Ordinal));
}
