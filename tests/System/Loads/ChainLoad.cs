using Google.Protobuf;
using WebEtcd.Shared.Protos;
using WebEtcd.SystemTests.Harness;

namespace WebEtcd.SystemTests.Loads;

/// <summary>
/// Writers and linearizable readers that call every member as fast as it answers, and stay with a silent one. A writer changes its key only
/// if that has the version of its last acknowledged write. So every lost write is noticed without a history, however long the load lasts.
/// </summary>
internal sealed class ChainLoad : IAsyncDisposable
{
    private const int WritersPerMember = 16;
    private const int ReadersPerMember = 8;
    private const int SmallBytes = 512;
    private const int LargeBytes = 1 << 20;

    /// <summary>Keeps the history within the smallest memory limit.</summary>
    private const int RevisionsPerCompaction = 50_000;

    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan RestAfterFailure = TimeSpan.FromMilliseconds(100);
    private static readonly byte[] Filler = new byte[LargeBytes];

    private readonly ServerCluster _cluster;
    private readonly CancellationTokenSource _stop = new();
    private readonly List<Chain> _chains = [];
    private readonly List<Task> _clients = [];
    private long _writes;
    private long _reads;
    private long _failures;

    public ChainLoad(ServerCluster cluster)
    {
        _cluster = cluster;
        Chain[] chains = [.. Enumerable.Range(0, WritersPerMember * cluster.Members.Count).Select(_ => NewChain())];
        foreach ((ClusterMember member, Chain[] own) in cluster.Members.Zip(chains.Chunk(WritersPerMember)))
        {
            Array.ForEach(own, chain => Repeat(() => TryWriteAsync(member, chain, SmallBytes)));
            for (int reader = 0; reader < ReadersPerMember; reader++)
            {
                int next = reader * chains.Length / ReadersPerMember;
                Repeat(() => TryReadAsync(member, chains[next++ % chains.Length]));
            }
        }
    }

    /// <summary>Waits for a condition, and fails as soon as a client has seen a wrong answer.</summary>
    public Task UntilAsync(string what, Func<bool> holds) => Eventually.TrueAsync(what, async () =>
    {
        await Task.WhenAll(_clients.Where(client => client.IsFaulted));
        return holds();
    });

    public Task AcknowledgedAsync(int more)
    {
        long goal = Interlocked.Read(ref _writes) + more;
        return UntilAsync($"{more} more acknowledged writes", () => Interlocked.Read(ref _writes) >= goal);
    }

    /// <summary>Also sends large values to every member, until <paramref name="isEnough"/> holds for the stored MiB. Returns these.</summary>
    public async Task<long> WriteLargeAsync(Func<long, bool> isEnough)
    {
        Chain[] chains = [.. _cluster.Members.Select(_ => NewChain())];
        bool IsDone() => isEnough(chains.Sum(chain => chain.Version));
        foreach ((ClusterMember member, Chain chain) in _cluster.Members.Zip(chains))
        {
            Repeat(() => TryWriteAsync(member, chain, LargeBytes), IsDone);
        }
        await UntilAsync("enough large values", IsDone);
        return chains.Sum(chain => chain.Version);
    }

    /// <summary>Returns whether the member has acknowledged a new write.</summary>
    public Task<bool> TryWriteAsync(ClusterMember member) => TryWriteAsync(member, NewChain(), SmallBytes);

    /// <summary>Fails unless each running member has all writes that were acknowledged so far.</summary>
    public Task CheckAsync() => Task.WhenAll(
        from member in _cluster.Running
        from chain in _chains
        select Eventually.TrueAsync($"a read of {chain} at {member.Name}", () => TryReadAsync(member, chain)));

    public async Task StopAsync()
    {
        await _stop.CancelAsync();
        await Task.WhenAll(_clients);
    }

    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        _stop.Dispose();
    }

    public override string ToString() => $"{_writes} writes, {_reads} reads, {_failures} failed calls";

    private Chain NewChain()
    {
        _chains.Add(new Chain(ByteString.CopyFromUtf8($"chain/{_chains.Count}")));
        return _chains[^1];
    }

    private void Repeat(Func<Task<bool>> call, Func<bool>? isDone = null) => _clients.Add(Task.Run(async () =>
    {
        while (!_stop.IsCancellationRequested && isDone?.Invoke() != true)
        {
            if (!await call())
            {
                Interlocked.Increment(ref _failures);
                await Task.Delay(RestAfterFailure, CancellationToken.None);
            }
        }
    }));

    private async Task<bool> TryWriteAsync(ClusterMember member, Chain chain, int valueBytes)
    {
        var put = new PutRequest { Key = chain.Key, Value = UnsafeByteOperations.UnsafeWrap(Filler.AsMemory(0, valueBytes)) };
        var txn = new TxnRequest
        {
            Compare = { new Compare { Key = chain.Key, Target = Compare.Types.CompareTarget.Version, Version = chain.Version } },
            Success = { new RequestOp { RequestPut = put } },
            Failure = { new RequestOp { RequestRange = chain.Read } },
        };
        if ((await member.Client.TxnAsync(txn, CallTimeout)).Response is not { } response)
        {
            return false;
        }
        if (!response.Succeeded)
        {
            // Only an earlier attempt, whose answer did not arrive, may have changed the key.
            long found = VersionOf(response.Responses[0].ResponseRange);
            Assert.True(found == chain.Version + 1, $"a write at {member.Name} found version {found} of {chain}, after {chain.Version} was acknowledged");
        }
        chain.Advance();
        Interlocked.Increment(ref _writes);
        if (response.Header.Revision % RevisionsPerCompaction == 0)
        {
            await member.Client.CompactAsync(new CompactionRequest { Revision = response.Header.Revision }, CallTimeout);
        }
        return true;
    }

    private async Task<bool> TryReadAsync(ClusterMember member, Chain chain)
    {
        long acknowledged = chain.Version;
        if ((await member.Client.RangeAsync(chain.Read, CallTimeout)).Response is not { } response)
        {
            return false;
        }
        long found = VersionOf(response);
        Assert.True(found >= acknowledged, $"a read at {member.Name} found version {found} of {chain}, after {acknowledged} was acknowledged");
        Interlocked.Increment(ref _reads);
        return true;
    }

    private static long VersionOf(RangeResponse response) => response.Kvs is [var pair] ? pair.Version : 0;

    /// <summary>A key with one writer, and its last acknowledged version.</summary>
    private sealed class Chain(ByteString key)
    {
        private long _version;

        public ByteString Key => key;

        public RangeRequest Read => new() { Key = key, KeysOnly = true };

        public long Version => Interlocked.Read(ref _version);

        public void Advance() => Interlocked.Increment(ref _version);

        public override string ToString() => key.ToStringUtf8();
    }
}
