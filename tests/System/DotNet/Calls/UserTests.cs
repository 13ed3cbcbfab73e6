using WebEtcd.Client;
using WebEtcd.SystemTests.Commands;
using WebEtcd.SystemTests.DotNet.Servers;
using WebEtcd.SystemTests.Harness;

namespace WebEtcd.SystemTests.DotNet.Calls;

/// <summary>Users, whose tokens end with the process of the server.</summary>
public sealed class UserTests
{
    private static readonly string[][] Users =
    [
        ["user", "add", "root:rpw"], ["user", "grant-role", "root", "root"], ["user", "add", "al:pw"], ["role", "add", "r"],
        ["role", "grant-permission", "r", "readwrite", "u/", "--prefix=true"], ["user", "grant-role", "al", "r"], ["auth", "enable"],
    ];

    [Theory]
    [MemberData(nameof(SharedServers.Kinds), MemberType = typeof(SharedServers))]
    public async Task An_expired_token_is_renewed(string kind)
    {
        using TestDirectory directory = new();
        ServerProgram program = SharedServers.Program(kind);
        ServerNode node = await ServerNode.StartAsync(program, directory["data"]);
        ServerPorts ports = node.Ports;
        await using EtcdClient etcd = new(new EtcdClientOptions { Endpoints = ports.ClientUrl, User = "al", Password = "pw" });
        // Authentication is still off.
        await etcd.PutAsync("u/a", "0");
        foreach (string[] command in Users)
        {
            CommandRun run = await CommandRun.OfAsync(
                ServerProgram.EtcdTool("etcdctl"), ["--endpoints", ports.ClientUrl, .. CommandStep.TimeLimits, .. command]);
            Assert.True(run.ExitCode == 0, $"{string.Join(' ', command)}: {run.Errors}");
        }

        long last = await etcd.PutAsync("u/a", "1");
        await using IAsyncEnumerator<EtcdEvent> changes = etcd.WatchAsync(EtcdRange.Prefix("u/"), new EtcdWatchOptions { FromRevision = last + 1 }).GetAsyncEnumerator();
        Task<bool> next = changes.MoveNextAsync().AsTask();
        await using (await etcd.LockAsync("u/lock"))
        {
            Assert.True(await next);
        }

        Assert.True(await changes.MoveNextAsync() && changes.Current.IsDeletion);

        await node.KillAsync();
        await using var again = ServerNode.Launch(program, directory["data"], ports);
        next = changes.MoveNextAsync().AsTask();
        await again.WaitHealthyAsync();
        await etcd.PutAsync("u/a", "2");
        Assert.True(await next);
        Assert.Equal("2", changes.Current.Entry?.Value.ToString());

        Assert.Equal(EtcdErrorKind.PermissionDenied, (await Assert.ThrowsAsync<EtcdException>(() => etcd.PutAsync("x", "1"))).Kind);
        await AssertRefusedAsync(EtcdErrorKind.PermissionDenied, etcd.WatchAsync(EtcdRange.Key("x"), new EtcdWatchOptions { FromRevision = 1 }));
        await using EtcdClient nobody = new(ports.ClientUrl);
        Assert.Equal(EtcdErrorKind.Unauthenticated, (await Assert.ThrowsAsync<EtcdException>(() => nobody.GetAsync("u/a"))).Kind);
        await AssertRefusedAsync(EtcdErrorKind.Unauthenticated, nobody.WatchAsync(EtcdRange.Key("x"), new EtcdWatchOptions { FromRevision = 1 }));
        await using EtcdClient wrong = new(new EtcdClientOptions { Endpoints = ports.ClientUrl, User = "al", Password = "no" });
        EtcdException refused = await Assert.ThrowsAsync<EtcdException>(() => wrong.GetAsync("u/a"));
        Assert.Equal(EtcdErrorKind.Unauthenticated, refused.Kind);
    }

    private static async Task AssertRefusedAsync(EtcdErrorKind kind, IAsyncEnumerable<EtcdEvent> watch)
        => Assert.Equal(kind, (await Assert.ThrowsAsync<EtcdException>(async () => await watch.GetAsyncEnumerator().MoveNextAsync())).Kind);
}
