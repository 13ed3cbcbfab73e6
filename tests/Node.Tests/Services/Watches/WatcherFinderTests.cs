using System.Text;
using WebEtcd.Node.Services.Watches;
using WebEtcd.Node.Tests.Security;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Protos.Watchers;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;
using WebEtcd.Testing;
using FilterType = WebEtcd.Shared.Protos.WatchCreateRequest.Types.FilterType;

namespace WebEtcd.Node.Tests.Services.Watches;

/// <summary>The tests play the part of the connection: they take responses from a session, and then ask for more.</summary>
[Trait(Gate.Trait, Gate.Only)]
public sealed class WatcherFinderTests
{
    [Fact]
    public async Task Each_client_watcher_that_overlaps_with_the_keys_counts_once()
    {
        await using AuthNode node = await AuthNode.StartAsync();
        await using IWatchSession matching = await WatchAsync(
            node, Client("shop"), Key("a/1"), Key("b"), Range("a/", "a0"), Range("a", "a/\0"), Range("a/z", "c"), Range("", "\0"));
        await using IWatchSession others = await WatchAsync(
            node, Client("other"), Key("a"), Key("a0"), Range("a", "a/"), Range("b\0", "\0"));
        await using IWatchSession page = await WatchAsync(node, new CallContext { IsFromPage = true }, Key("b"));
        await using IWatchSession ofLock = await WatchAsync(node, Client("lock").AsInternal(), Key("b"));
        KeyWatchersReport report = await FindAsync(node, new KeyWatchersQuery([WatchedRange.OfPrefix("a/"u8), WatchedRange.OfKey("b"u8)]));
        WatchingProgram program = Assert.Single(report.Programs!);
        Assert.Equal(("shop", 6, 6), (program.Program, program.Counts.Total, report.Counts.Total));
        Assert.Equal("10.0.0.1:5", Assert.Single(program.Clients).Address);
    }

    [Fact]
    public async Task An_event_is_sent_only_when_the_connection_has_taken_it()
    {
        await using AuthNode node = await AuthNode.StartAsync();
        await using IWatchSession session = await WatchAsync(node, Client("shop"), Key("k"));
        long revision = await PutAsync(node, "k");
        Assert.Equal(Delivery.Pending, (await FindAsync(node, Query("k", revision))).Delivery);

        await session.Responses.ReadAsync().AsTask().Soon();
        Assert.Equal(new WatcherCounts { Total = 1, Pending = 1, NotReading = 1 }, (await FindAsync(node, Query("k", revision))).Counts);

        Task<KeyWatchersReport> wait = FindAsync(node, Waiting("k", revision));
        _ = DrainAsync(session);
        Assert.Equal(new WatcherCounts { Total = 1, Sent = 1 }, (await wait).Counts);
    }

    [Fact]
    public async Task A_stalled_watcher_that_is_disconnected_has_ended()
    {
        await using AuthNode node = await AuthNode.StartAsync();
        IWatchSession session = await WatchAsync(node, Client("shop"), Key("k"));
        KeyWatchersQuery query = Query("k", await PutAsync(node, "k"));
        KeyWatchersReport stalled = await FindAsync(node, query);
        await session.DisposeAsync();
        KeyWatchersReport gone = (await FindAsync(node, query)).After(stalled);
        Assert.Equal((1, Delivery.Unknown), (gone.Ended, gone.Delivery));
    }

    [Fact]
    public async Task A_client_that_reads_again_is_pending_until_it_has_the_last_of_many_keys()
    {
        await using AuthNode node = await AuthNode.StartAsync();
        await using IWatchSession stalled = await WatchAsync(node, Client("stalled"), Range("k", "l"));
        await using IWatchSession single = await WatchAsync(node, Client("single"), Key("k0000"), Key("k1299"));
        _ = DrainAsync(single);
        await Task.WhenAll(Enumerable.Range(0, 1299).Select(i => PutAsync(node, $"k{i:d4}")));
        long revision = await PutAsync(node, "k1299");
        for (long read = 0; read < revision;)
        {
            // The reader asks for more during each look, so only the waiting events keep the watcher pending.
            Task<KeyWatchersReport> look = FindAsync(node, Query("k", revision));
            Assert.True(await stalled.Responses.WaitToReadAsync().AsTask().Soon());
            Assert.Equal(Delivery.Pending, (await look).Delivery);
            for (int i = 0; i < 50 && stalled.Responses.TryRead(out WatchResponse? response); i++)
            {
                read = response.Events[^1].Kv.ModRevision;
            }
        }

        _ = DrainAsync(stalled);
        WatcherCounts counts = (await FindAsync(node, Waiting("k", revision))).Counts;
        Assert.Equal((2, 1), (counts.Sent, counts.Unaffected));
    }

    [Fact]
    public async Task A_revision_in_fragments_is_sent_with_its_last_fragment()
    {
        await using AuthNode node = await AuthNode.StartAsync();
        for (int i = 0; i < 3; i++)
        {
            await PutAsync(node, $"k{i}", new string('v', 1_000_000));
        }

        WatchCreateRequest request = Range("k", "l");
        (request.Fragment, request.PrevKv) = (true, true);
        await using IWatchSession session = await WatchAsync(node, Client("shop"), request);
        var all = new DeleteRangeRequest { Key = request.Key, RangeEnd = request.RangeEnd };
        long revision = (await node.Keys.DeleteRangeAsync(all, CallContext.None)).Header.Revision;
        Assert.True((await session.Responses.ReadAsync().AsTask().Soon()).Fragment);
        Assert.True(await session.Responses.WaitToReadAsync().AsTask().Soon());
        Assert.Equal(Delivery.Pending, (await FindAsync(node, Query("k", revision))).Delivery);
        _ = DrainAsync(session);
        Assert.Equal(Delivery.Sent, (await FindAsync(node, Waiting("k", revision))).Delivery);
    }

    [Fact]
    public async Task Watchers_that_do_not_get_the_change_are_not_counted_as_sent()
    {
        await using AuthNode node = await AuthNode.StartAsync();
        long first = await PutAsync(node, "k/old");
        long revision = await PutAsync(node, "k/new");
        await PutAsync(node, "k/newer");
        WatchCreateRequest noPuts = From(first, "k/new");
        noPuts.Filters.Add(FilterType.Noput);
        WatchCreateRequest noDeletes = From(revision, "k/new");
        noDeletes.Filters.Add(FilterType.Nodelete);
        await using IWatchSession session = Open(node, Client("shop"));
        _ = DrainAsync(session);
        await CreateAsync(
            session, noDeletes, noPuts, From(first, "k/old"), From(first, "k/newer"), Key("k/new"), From(revision + 1, "k/new"));

        var expected = new WatcherCounts { Total = 6, Sent = 1, Unaffected = 3, StartedLater = 2 };
        WatcherCounts found = (await FindAsync(node, Waiting("k/", revision))).Counts;
        Assert.Equal(expected, new WatcherCounts(found) { Behind = 0, NotReading = 0 });
        KeyWatchersReport both = await FindAsync(node, Waiting("k/", revision) with { FromRevision = first });
        Assert.Equal((2, 2), (both.Counts.Sent, both.Counts.Unaffected));
    }

    [Fact]
    public async Task A_member_that_has_not_applied_the_revision_has_sent_nothing()
    {
        await using AuthNode node = await AuthNode.StartAsync();
        await using IWatchSession session = await WatchAsync(node, Client("shop"), Key("k"));
        _ = DrainAsync(session);
        KeyWatchersQuery ahead = Query("k", await PutAsync(node, "k") + 1);
        ReadOnlyMemory<byte> answer = await node.Get<WatcherFinder>().AnswerAsync(WatcherMessages.Encode(ahead), CancellationToken.None);
        WatcherCounts counts = WatcherMessages.DecodeWatchers(answer.Span, 1, "m1").Counts;
        Assert.Equal((1, 0), (counts.Pending, counts.Sent));
        Assert.Equal(EtcdErrors.FutureRevision, await ErrorAsync(node, ahead));
    }

    [Fact]
    public async Task A_compacted_revision_and_bad_queries_are_refused()
    {
        await using AuthNode node = await AuthNode.StartAsync();
        long first = await PutAsync(node, "k");
        long last = await PutAsync(node, "k");
        await node.Keys.CompactAsync(new CompactionRequest { Revision = last }, CallContext.None);
        Assert.Equal(EtcdErrors.Compacted, await ErrorAsync(node, Query("k", first)));
        Assert.Equal(Delivery.NoWatchers, (await FindAsync(node, Query("k", last))).Delivery);
        KeyWatchersQuery[] bad =
        [
            Query("k", last) with { FromRevision = last + 1 },
            Waiting("k", 0),
            Query("k", last) with { Wait = new DeliveryWait(TimeSpan.FromDays(1), 1) },
            new([.. Enumerable.Repeat(WatchedRange.OfKey("k"u8), KeyWatchersQuery.MaxRanges + 1)]),
        ];
        foreach (KeyWatchersQuery query in bad)
        {
            Assert.Equal(StatusCode.InvalidArgument, (await ErrorAsync(node, query)).Code);
        }
    }

    [Fact]
    public async Task Waiting_calls_are_limited_in_number()
    {
        await using AuthNode node = await AuthNode.StartAsync();
        KeyWatchersQuery query = Waiting("k", await PutAsync(node, "k"));
        using var stop = new CancellationTokenSource();
        var caller = new CallContext { Cancellation = stop.Token };
        Task[] calls = [.. Enumerable.Range(0, WatcherFinder.MaxWaitingCalls + 1).Select(_ => FindAsync(node, query, caller))];
        Task refused = await Task.WhenAny(calls);
        Assert.Equal(StatusCode.ResourceExhausted, (await Assert.ThrowsAsync<EtcdException>(() => refused)).Error.Code);
        await stop.CancelAsync();
        await Task.WhenAll(calls).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        Assert.Equal(WatcherFinder.MaxWaitingCalls, calls.Count(call => call.IsCanceled));
        Assert.Equal(Delivery.NoWatchers, (await FindAsync(node, query with { Wait = new DeliveryWait(TimeSpan.Zero, 1) })).Delivery);
    }

    [Fact]
    public async Task Only_root_sees_clients_and_others_count_only_keys_that_they_may_read()
    {
        await using AuthNode node = await AuthNode.StartAsync();
        await node.AddUserAsync("ann", "apw");
        await node.GrantAsync("ann", (Permission.Types.Type.Read, "a/", "a0"));
        await node.EnableAsync();
        CallContext ann = await node.LoginAsync("ann", "apw");
        CallContext root = await node.LoginAsync("root", "rpw");
        await using IWatchSession session = await WatchAsync(node, ann, Key("a/1"));

        KeyWatchersReport counted = await FindAsync(node, Query("a/", 0), ann);
        Assert.Equal(1, counted.Counts.Total);
        Assert.Null(counted.Programs);
        Assert.Equal("ann", (await FindAsync(node, Query("a/", 0), root)).Programs![0].Clients[0].User);
        Assert.Equal(EtcdErrors.PermissionDenied, await ErrorAsync(node, Query("", 0), ann));
        KeyWatchersQuery partly = new([WatchedRange.OfKey("a/1"u8), WatchedRange.OfKey("b"u8)]);
        Assert.Equal(EtcdErrors.PermissionDenied, await ErrorAsync(node, partly, ann));
        Assert.Equal(EtcdErrors.UserEmpty, await ErrorAsync(node, new([])));
    }

    [Fact]
    public async Task The_answer_about_100000_watchers_is_small()
    {
        await using AuthNode node = await AuthNode.StartAsync();
        List<IWatchSession> sessions = [];
        for (int i = 0; i < 2500; i++)
        {
            sessions.Add(Open(node, Client($"{i % 100} {new string('p', 1000)}")));
            _ = DrainAsync(sessions[i]);
            await CreateAsync(sessions[i], [.. Enumerable.Repeat(Key("k"), i == 0 ? 97_501 : 1)]);
        }

        long revision = await PutAsync(node, "k");
        KeyWatchersReport report = await FindAsync(node, Waiting("k", revision));
        Assert.Equal((Delivery.Sent, 100_000), (report.Delivery, report.Counts.Sent));
        byte[] request = WatcherMessages.Encode(Query("k", revision));
        ReadOnlyMemory<byte> answer = await node.Get<WatcherFinder>().AnswerAsync(request, CancellationToken.None);
        Assert.InRange(answer.Length, 1, 32 * 1024);
        foreach (IWatchSession session in sessions)
        {
            await session.DisposeAsync();
        }
    }

    private static CallContext Client(string program) =>
        new() { Peer = "10.0.0.1:5", Origin = new CallOrigin(ChangeSource.Grpc, "10.0.0.1", program) };

    private static WatchCreateRequest Key(string key) => new() { Key = AuthNode.Bytes(key) };

    private static WatchCreateRequest Range(string key, string end) => new() { Key = AuthNode.Bytes(key), RangeEnd = AuthNode.Bytes(end) };

    private static WatchCreateRequest From(long revision, string key) => new() { Key = AuthNode.Bytes(key), StartRevision = revision };

    private static KeyWatchersQuery Query(string prefix, long revision) =>
        new([WatchedRange.OfPrefix(Encoding.UTF8.GetBytes(prefix))]) { Revision = revision };

    private static KeyWatchersQuery Waiting(string prefix, long revision) =>
        Query(prefix, revision) with { Wait = new DeliveryWait(DeliveryWait.MaxTimeout, MinSent: 1) };

    private static Task<KeyWatchersReport> FindAsync(AuthNode node, KeyWatchersQuery query, CallContext? caller = null) =>
        node.Get<IClientInspector>().FindWatchersAsync(query, caller ?? CallContext.None).AsTask().Soon();

    private static async Task<EtcdError> ErrorAsync(AuthNode node, KeyWatchersQuery query, CallContext? caller = null) =>
        (await Assert.ThrowsAsync<EtcdException>(() => FindAsync(node, query, caller))).Error;

    private static async Task<long> PutAsync(AuthNode node, string key, string value = "")
    {
        var put = new PutRequest { Key = AuthNode.Bytes(key), Value = AuthNode.Bytes(value) };
        return (await node.Keys.PutAsync(put, CallContext.None)).Header.Revision;
    }

    private static IWatchSession Open(AuthNode node, CallContext caller) => node.Get<IWatchService>().Open(caller);

    private static async Task CreateAsync(IWatchSession session, params WatchCreateRequest[] requests)
    {
        foreach (WatchCreateRequest request in requests)
        {
            await session.SendAsync(new WatchRequest { CreateRequest = request }, CancellationToken.None);
        }
    }

    private static async Task<IWatchSession> WatchAsync(AuthNode node, CallContext caller, params WatchCreateRequest[] requests)
    {
        IWatchSession session = Open(node, caller);
        foreach (WatchCreateRequest request in requests)
        {
            await CreateAsync(session, request);
            Assert.True(await session.Responses.ReadAsync().AsTask().Soon() is { Created: true, Canceled: false });
        }

        return session;
    }

    /// <summary>Reads until the session is disposed.</summary>
    private static Task DrainAsync(IWatchSession session) => Task.Run(async () =>
    {
        while (await session.Responses.WaitToReadAsync())
        {
            session.Responses.TryRead(out _);
        }
    });
}
