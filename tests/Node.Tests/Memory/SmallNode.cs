using Google.Protobuf;
using Microsoft.Extensions.DependencyInjection;
using WebEtcd.Node.Memory;
using WebEtcd.Node.Tests.Foundation;
using WebEtcd.Node.Tests.Security;
using WebEtcd.Shared.Memory;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.Testing;

namespace WebEtcd.Node.Tests.Memory;

/// <summary>A member with the budget of the smallest memory limit.</summary>
internal static class SmallNode
{
    public const int ValueBytes = 1 << 20;

    public static Task<AuthNode> StartAsync(TimeProvider? clientTime = null) => AuthNode.StartAsync(
        Directory.CreateTempSubdirectory("webetcd-memory-").FullName,
        ["--memory-limit=256MiB"],
        services => services.AddSingleton(p => new ClientMemory(p.GetRequiredService<MemoryBudget>(), clientTime ?? TimeProvider.System)));

    /// <summary>Writes large values to the keys k0, k1 and so on. Returns their revisions.</summary>
    public static async Task<List<long>> FillAsync(AuthNode node, int keys)
    {
        List<long> revisions = [];
        for (int i = 0; i < keys; i++)
        {
            revisions.Add(await PutAsync(node, $"k{i}"));
        }

        return revisions;
    }

    public static async Task<long> PutAsync(AuthNode node, string key)
    {
        var put = new PutRequest { Key = AuthNode.Bytes(key), Value = UnsafeByteOperations.UnsafeWrap(new byte[ValueBytes]) };
        return (await node.Keys.PutAsync(put, CallContext.None).AsTask().Soon()).Header.Revision;
    }

    /// <summary>Opens a stream with one watch, and reads the confirmation.</summary>
    public static async Task<IWatchSession> WatchAsync(AuthNode node, WatchCreateRequest request)
    {
        IWatchSession session = node.Get<IWatchService>().Open(new CallContext { Peer = "127.0.0.1:1" });
        await session.SendAsync(new WatchRequest { CreateRequest = request }, TestContext.Current.CancellationToken);
        Assert.True((await NextAsync(session)).Created);
        return session;
    }

    public static Task UntilAsync(Func<bool> holds) => PollAsync(holds).Soon();

    /// <summary>Moves the clock through a grace that has begun. The stalled clients are ended soon afterwards.</summary>
    public static async Task PassGraceAsync(SteppedTime time)
    {
        for (int turn = 0; turn < StallGrace.Turns; turn++)
        {
            await UntilAsync(() => time.HasTimerWithin(StallGrace.TurnInterval));
            time.Advance(StallGrace.TurnInterval);
        }
    }

    public static Task<WatchResponse> NextAsync(IWatchSession session) =>
        session.Responses.ReadAsync(TestContext.Current.CancellationToken).AsTask().Soon();

    private static async Task PollAsync(Func<bool> holds)
    {
        while (!holds())
        {
            await Task.Delay(20, TestContext.Current.CancellationToken);
        }
    }
}
