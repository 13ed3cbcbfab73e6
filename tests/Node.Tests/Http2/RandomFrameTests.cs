using System.Collections.Concurrent;
using System.Threading.Channels;
using Google.Protobuf;
using Microsoft.Extensions.DependencyInjection;
using WebEtcd.Http2;
using WebEtcd.Node.Services.Watches;
using WebEtcd.Node.Tests.Testing;
using WebEtcd.Shared.Memory;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.Testing;
using Xunit.Sdk;

namespace WebEtcd.Node.Tests.Http2;

/// <summary>A seed decides which bytes its connections send, and in which pieces, but not the order of the node's threads.</summary>
[Trait(Needs.Trait, Needs.Time)]
public sealed class RandomFrameTests
{
    private const string SeedsVariable = "WEBETCD_HTTP2_SEEDS";
    private const int ConnectionsPerSeed = 8;
    private const int QuickSeeds = 25;

    private static readonly ByteString LargeValue = ByteString.CopyFrom(new byte[200_000]);

    /// <summary>The types of the server's frames, and the names of the shares that were in use when one arrived.</summary>
    private readonly ConcurrentDictionary<string, bool> _seen = new();

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task After_random_frames_the_node_serves_and_has_released_all_memory()
    {
        await using ListeningNode node = await ListeningNode.StartAsync();
        await PutLargeValueAsync(node);
        int[] seeds = [.. SeedRange.Of(SeedsVariable, LongRun.Count(QuickSeeds, medium: 100, large: 2000))];
        foreach (int seed in seeds)
        {
            Exception? failure = await Record.ExceptionAsync(() => RunAsync(node, seed, Patience.Long));
            Assert.True(failure is null, $"{SeedsVariable}={seed}-{seed}: {failure}");
        }

        if (seeds.Length >= QuickSeeds)
        {
            string[] expected = ["Data", "ResetStream", "GoAway", "WindowUpdate", "connections", "requests", "responses", "events"];
            Assert.Empty(expected.Except(_seen.Keys));
        }
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task Watchers_that_outlive_their_stream_are_found_as_a_leak()
    {
        ConcurrentQueue<IWatchSession> leaked = new();
        await using ListeningNode node = await ListeningNode.StartAsync(
            services => services.AddSingleton<IWatchService>(p => new LeakingWatches(p.GetRequiredService<WatchService>(), leaked)));
        await PutLargeValueAsync(node);
        for (int seed = 1; seed <= QuickSeeds && !leaked.Cast<WatchSession>().Any(session => session.WatcherBytes > 0); seed++)
        {
            await ConnectAsync(node, seed);
        }

        FailException found = await Assert.ThrowsAsync<FailException>(() => RunAsync(node, seed: 1, TimeSpan.FromMilliseconds(200)));
        Assert.Contains("connections: ", found.Message, StringComparison.Ordinal);
        Assert.Contains(leaked.Cast<WatchSession>(), session => session.WatcherBytes > 0);

        // Closing the leaked sessions frees everything. On a slow machine, further streams may still end meanwhile.
        await Patience.UntilAsync(() =>
        {
            while (leaked.TryDequeue(out IWatchSession? session))
            {
                Assert.True(session.DisposeAsync().AsTask().IsCompletedSuccessfully);
            }

            return !UsedShares(node).Any();
        });
    }

    private async Task RunAsync(ListeningNode node, int seed, TimeSpan patience)
    {
        await ConnectAsync(node, seed);
        using (var client = new GrpcTestClient(node.Plain))
        {
            var put = new PutRequest { Key = ByteString.CopyFromUtf8("seed"), Value = ByteString.CopyFromUtf8($"{seed}") };
            await client.UnaryAsync("/etcdserverpb.KV/Put", put, PutResponse.Parser);
            var range = new RangeRequest { Key = put.Key };
            RangeResponse read = await client.UnaryAsync("/etcdserverpb.KV/Range", range, RangeResponse.Parser);
            Assert.Equal(put.Value, Assert.Single(read.Kvs).Value);
        }

        await AssertReleasedAsync(node, patience);
        Assert.True(node.Errors.Lines.Count == 0, string.Join('\n', node.Errors.Lines));
    }

    private Task ConnectAsync(ListeningNode node, int seed)
    {
        Random random = new(seed);
        return Task.WhenAll(Enumerable.Range(0, ConnectionsPerSeed)
            .Select(_ => new RandomConnection(random.Next(), Note).RunAsync(node.Plain, node.Encrypted)));

        void Note(Http2Frame frame)
        {
            foreach (string name in UsedShares(node).Select(share => share.Name).Append($"{frame.Type}"))
            {
                _seen[name] = true;
            }
        }
    }

    private static async Task AssertReleasedAsync(ListeningNode node, TimeSpan patience)
    {
        long deadlineMs = Environment.TickCount64 + (long)patience.TotalMilliseconds;
        while (UsedShares(node).Select(TextOf).ToArray() is { Length: > 0 } used)
        {
            if (Environment.TickCount64 >= deadlineMs)
            {
                Assert.Fail($"memory is not released: {string.Join("; ", used)}");
            }

            await Task.Delay(2);
        }

        static string TextOf(MemoryShare share) => $"{share.Name}: {share.UsedBytes} bytes, {share.Waiting} waiting";
    }

    /// <summary>The log keeps its entries without any client.</summary>
    private static IEnumerable<MemoryShare> UsedShares(ListeningNode node) =>
        node.Memory.Shares.Where(share => share != node.Memory.Log && (share.UsedBytes != 0 || share.Waiting != 0));

    private static async Task PutLargeValueAsync(ListeningNode node)
    {
        using var client = new GrpcTestClient(node.Plain);
        var put = new PutRequest { Key = RandomFrames.LargeKey, Value = LargeValue };
        await client.UnaryAsync("/etcdserverpb.KV/Put", put, PutResponse.Parser);
    }

    /// <summary>The injected bug: the end of a stream does not close its session.</summary>
    private sealed class LeakingWatches(IWatchService inner, ConcurrentQueue<IWatchSession> leaked) : IWatchService
    {
        public IWatchSession Open(CallContext context) => new Session(inner.Open(context), leaked);

        private sealed class Session(IWatchSession inner, ConcurrentQueue<IWatchSession> leaked) : IWatchSession
        {
            public ChannelReader<WatchResponse> Responses => inner.Responses;

            public ValueTask SendAsync(WatchRequest request, CancellationToken cancellation) => inner.SendAsync(request, cancellation);

            public ValueTask DisposeAsync()
            {
                leaked.Enqueue(inner);
                return ValueTask.CompletedTask;
            }
        }
    }
}
