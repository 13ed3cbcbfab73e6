using System.Net.Sockets;
using WebEtcd.Client;
using WebEtcd.SystemTests.Commands;
using WebEtcd.SystemTests.Harness;
using WebEtcd.SystemTests.Kubernetes;
using WebEtcd.Testing;

namespace WebEtcd.SystemTests.Documents;

/// <summary>Runs the first commands of docs/security.md unchanged, with a network namespace for each machine. The steps are in three-machines.sh.</summary>
public sealed class ThreeMachinesTests
{
    private static readonly TimeSpan Deadline = TimeSpan.FromMinutes(9);
    private static readonly string[] s_blocks = ["init.sh", "start.sh", "clients.sh", "user.sh", "browser.sh", "withdraw.sh"];

    [Fact]
    public async Task The_commands_give_a_cluster_with_TLS_and_authentication_that_all_clients_reach()
    {
        string kubernetes = Path.GetDirectoryName(Chart.Tool("kube-apiserver"))!;
        bool hasPython = File.Exists("/usr/bin/python3") && (await CommandRun.OfAsync("/usr/bin/python3", ["-c", "import etcd3"])).ExitCode == 0;
        Assert.SkipUnless(hasPython && SecurityPageTests.IsInstalled("openssl"), "needs openssl and Debian's python3-etcd3");
        using TestDirectory shared = new();
        foreach ((string file, DocumentCommands block) in s_blocks.Zip(DocumentCommands.AllOf(SolutionFolder.Path, "docs/security.md")))
        {
            await File.WriteAllTextAsync(shared[file], block.Text);
        }

        string steps = Path.Combine(SolutionFolder.Path, "tests/System/Documents/three-machines.sh");
        Task script = IsolatedShell.RunAsync(
            $"{CommandStep.ExportTimeLimits}SHARED='{shared.Root}' KUBERNETES='{kubernetes}' unshare --mount-proc bash '{steps}'", Deadline);
        await Eventually.TrueAsync("the cluster serves", () => Task.FromResult(script.IsCompleted || File.Exists(shared["listening"])), Deadline);
        if (!script.IsCompleted)
        {
            await WriteWithClientAsync(shared);
        }

        await script;
    }

    private static async Task WriteWithClientAsync(TestDirectory shared)
    {
        await using EtcdClient etcd = new(new EtcdClientOptions
        {
            Endpoints = "https://n1:2379",
            CaFile = shared["ca.pem"],
            User = "root",
            Password = (await File.ReadAllTextAsync(shared["root.password"])).Trim(),
            CallTimeout = Eventually.Deadline,
            ConfigureTransport = handler =>
            {
                handler.UseProxy = false;
                handler.ConnectCallback = async (_, cancellation) =>
                {
                    var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
                    await socket.ConnectAsync(new UnixDomainSocketEndPoint(shared["n1.socket"]), cancellation);
                    return new NetworkStream(socket, ownsSocket: true);
                };
            },
        });
        Assert.Equal("hello", await etcd.GetTextAsync("greeting"));
        await etcd.PutAsync("from-dotnet", "hello");
    }
}
