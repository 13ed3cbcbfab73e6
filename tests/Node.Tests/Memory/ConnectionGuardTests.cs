using System.Net;
using Google.Protobuf;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging.Abstractions;
using WebEtcd.Http2;
using WebEtcd.Node.ClientPort;
using WebEtcd.Node.Memory;
using WebEtcd.Node.Tests.Http2;
using WebEtcd.Node.Tests.Testing;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Memory;
using WebEtcd.Shared.Protos;
using WebEtcd.Testing;

namespace WebEtcd.Node.Tests.Memory;

/// <summary>Connections and calls of a node with the smallest memory limit.</summary>
public sealed class ConnectionGuardTests
{
    private const string Range = "/etcdserverpb.KV/Range";
    private const string Put = "/etcdserverpb.KV/Put";
    private const ushort InitialWindow = 4;

    private readonly MemoryBudget _budget = MemoryBudget.OfProcess(Ceilings.MinLimitBytes);
    private readonly ConnectionGuard _guard;

    public ConnectionGuardTests() => _guard = new ConnectionGuard(_budget, NullLogger<ConnectionGuard>.Instance);

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    private MemoryShare Share => _budget.Clients;

    [Fact]
    public void Fewer_connections_fit_on_a_port_that_asks_for_certificates()
    {
        var guard = new ConnectionGuard(_budget, NullLogger<ConnectionGuard>.Instance) { AsksForCertificates = true };
        Assert.Equal((409L, 292L), (_guard.MaxEncrypted, guard.MaxEncrypted));
    }

    /// <summary>The numbers of docs/reference/memory.md.</summary>
    [Theory]
    [InlineData(0, false, 3072)]
    [InlineData(108, false, 307)]
    [InlineData(0, true, 409)]
    public void Connections_get_the_memory_that_the_store_leaves(long storeMebibytes, bool isEncrypted, int connections)
    {
        CheckBeside(storeMebibytes << 20);
        List<ConnectionCharge> admitted = Fill(isEncrypted);
        Assert.Equal(connections, admitted.Count);

        admitted.ForEach(_guard.Remove);
        Assert.Equal(0, Share.UsedBytes);
        Assert.Equal(connections, Fill(isEncrypted).Count);
    }

    [Fact]
    public async Task Beyond_the_guests_connections_wait_and_a_guest_takes_a_place_that_becomes_free()
    {
        List<ConnectionCharge> admitted = Fill();
        ConnectionCharge[] guests = [.. Enumerable.Range(0, ConnectionGuard.MaxGuests).Select(_ => Add())];
        Task next = _guard.WaitForRoomAsync(isEncrypted: false, Cancellation).AsTask();
        Assert.False(next.IsCompleted);

        _guard.Remove(admitted[0]);
        Check(1);
        ConnectionCharge lucky = Assert.Single(guests, guest => !guest.IsGuest);
        await next.Soon();

        Check(ConnectionGuard.StallChecks);
        Assert.Equal(guests.Where(guest => guest != lucky), guests.Where(guest => guest.IsAborted));
        Assert.DoesNotContain(admitted, charge => charge.IsAborted);
    }

    [Fact]
    public void A_refused_connection_is_a_finding_for_a_minute()
    {
        Fill();
        Check(1);
        Assert.Empty(_guard.FindProblems());

        ConnectionCharge guest = Add();
        Check(ConnectionGuard.GuestChecks);
        _guard.Remove(guest);
        Check(ConnectionGuard.WarningChecks - 1);
        Assert.Equal("The memory for clients is full", Assert.Single(_guard.FindProblems()).Title);

        Check(1);
        Assert.Empty(_guard.FindProblems());
    }

    [Fact]
    public void When_streams_fill_the_share_other_connections_keep_their_first_streams_and_their_requests()
    {
        ConnectionCharge polite = Add();
        ConnectionCharge greedy = Add();
        int streams = 0;
        while (greedy.TryBeginCall(CallKind.Stream, out _))
        {
            streams++;
        }

        Assert.InRange(streams, 10_200, 10_300);
        Assert.All(Enumerable.Range(0, ConnectionCharge.IncludedCalls), number => Assert.True(polite.TryBeginCall(CallKind.Stream, out _)));
        Assert.False(polite.TryBeginCall(CallKind.Stream, out _));
        Assert.All(Enumerable.Range(0, 1000), number => Assert.True(polite.TryBeginCall(CallKind.Request, out _)));
        Check(ConnectionGuard.StallChecks);
        Assert.False(greedy.IsAborted || polite.IsAborted);
    }

    [Fact]
    public void When_the_store_needs_their_memory_the_largest_and_then_the_newest_connections_are_closed()
    {
        ConnectionCharge largest = Add();
        Assert.All(Enumerable.Range(0, 100), number => Assert.True(largest.TryBeginCall(CallKind.Stream, out _)));
        List<ConnectionCharge> others = Fill();
        CheckBeside(3 << 20);
        Assert.False(largest.IsAborted);

        CheckBeside(60 << 20);
        int kept = (int)((Share.LimitBytes + (_guard.SpareBytes / 2)) / ConnectionGuard.ConnectionBytes);
        Assert.True(largest.IsAborted);
        Assert.Equal(others.Skip(kept), others.Where(charge => charge.IsAborted));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Calls_that_may_never_end_leave_room_for_requests_and_give_way_to_the_store(bool isForwarded)
    {
        ConnectionCharge greedy = Add();
        ConnectionCharge polite = Add();
        int calls = 0;
        while (greedy.TryBeginCall(isForwarded ? CallKind.Forwarded : CallKind.Waiting, out _))
        {
            calls++;
        }

        Assert.InRange(calls, 3900, 10_600);
        Assert.All(Enumerable.Range(0, 500), number => Assert.True(polite.TryBeginCall(CallKind.Request, out _)));
        Check(ConnectionGuard.StallChecks);
        Assert.False(greedy.IsAborted);

        CheckBeside(100 << 20);
        Assert.Equal((true, false), (greedy.IsAborted, polite.IsAborted));
    }

    [Fact]
    public async Task Locks_and_elections_count_as_calls_that_may_never_end()
    {
        await using ClientPortServer server = await ClientPortServer.StartAsync(guard: _guard);
        string[] lasting = [.. server.Methods.Methods.Where(method => method.IsLasting).Select(method => method.Name)];
        Assert.Superset(new HashSet<string> { "Watch", "LeaseKeepAlive", "Lock", "Campaign", "Observe" }, lasting.ToHashSet());
        Assert.DoesNotContain("Unlock", lasting);
    }

    [Fact]
    public void When_the_limit_shrinks_the_newest_connections_with_TLS_are_closed()
    {
        const long LargerBytes = 2 * Ceilings.MinLimitBytes;
        _budget.Resize(LargerBytes, Ceilings.HeapOf(LargerBytes));
        Check(1);
        List<ConnectionCharge> encrypted = Fill(isEncrypted: true);
        ConnectionCharge plain = Add();

        _budget.Resize(Ceilings.MinLimitBytes, Ceilings.HeapOf(Ceilings.MinLimitBytes));
        Check(2);
        Assert.Equal(1228, encrypted.Count);
        Assert.Equal(encrypted.Skip(409), encrypted.Where(charge => charge.IsAborted));
        Assert.False(plain.IsAborted);
    }

    [Fact]
    public void A_full_member_keeps_some_pages_open_and_their_places_come_back()
    {
        List<ConnectionCharge> admitted = Fill(isEncrypted: true);
        for (int round = 0; round < 2; round++)
        {
            List<ConnectionCharge> pages = [.. Enumerable.Range(0, ConnectionGuard.MaxPages + 1).Select(_ => Add(isEncrypted: true))];
            Assert.Equal(pages[..^1], pages.Where(page => page.TryOpenPage()).ToList());
            Check(ConnectionGuard.StallChecks);
            Assert.Same(pages[^1], Assert.Single(pages.Concat(admitted), charge => charge.IsAborted));
            pages[..^1].ForEach(page => page.ClosePage());
            pages.ForEach(_guard.Remove);
        }

        admitted.ForEach(_guard.Remove);
        Assert.Equal(0, Share.UsedBytes);
        Assert.Equal(admitted.Count, Fill(isEncrypted: true).Count);
    }

    [Fact]
    public void Pages_draw_on_the_pool_and_then_take_the_places_beyond_it()
    {
        CheckBeside(108 << 20);
        List<ConnectionCharge> connections = [.. Enumerable.Range(0, 20).Select(_ => Add())];
        Assert.Equal(11 + ConnectionGuard.MaxPages, connections.Count(connection => connection.TryOpenPage()));
        const int GuestBytes = ConnectionGuard.MaxGuests * ConnectionGuard.ConnectionBytes;
        Assert.InRange((ConnectionGuard.MaxPages * ConnectionGuard.PageBytes) + GuestBytes, 0, _guard.SpareBytes);
    }

    [Fact]
    public void When_the_store_needs_their_memory_the_watch_streams_with_the_most_watchers_are_ended()
    {
        List<int> ended = [];
        ConnectionCharge connection = Add();
        PoolHolder[] streams = [.. ((int[])[10, 40, 20]).Select(mebibytes => new PoolHolder(mebibytes << 20, 0, () => ended.Add(mebibytes)))];
        Share.Take(streams.Sum(stream => stream.Bytes));
        CheckBeside(50 << 20, streams);
        Assert.Empty(ended);

        CheckBeside(108 << 20, streams);
        Assert.Equal([40, 20], ended);
        Assert.False(connection.IsAborted);
    }

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData(false, "/_blazor")]
    [InlineData(true, "/_blazor")]
    [InlineData(false, "/_BLAZOR/")]
    public async Task The_live_connection_of_a_page_is_no_guest(bool isHttp2OverTls, string path)
    {
        Fill();
        await using ClientPortServer server = await ClientPortServer.StartAsync(isEncrypted: isHttp2OverTls, guard: _guard, routes: app =>
        {
            app.UsePagePlaces();
            app.Run(http => http.Response.WriteAsync(((ConnectionCharge)http.Features.Get<IConnectionMemory>()!).IsGuest ? "guest" : "stays"));
        });
        using var handler = new SocketsHttpHandler();
        handler.SslOptions.RemoteCertificateValidationCallback = (_, shown, _, _) => shown is not null;
        using var client = new HttpClient(handler)
        {
            BaseAddress = new Uri($"{(isHttp2OverTls ? "https" : "http")}://{server.Address}"),
            DefaultRequestVersion = isHttp2OverTls ? HttpVersion.Version20 : HttpVersion.Version11,
            DefaultVersionPolicy = HttpVersionPolicy.RequestVersionExact,
        };
        Assert.Equal("guest", await client.GetStringAsync(new Uri("/ui", UriKind.Relative), Cancellation));
        Assert.Equal("stays", await client.GetStringAsync(new Uri(path + "?id=1", UriKind.Relative), Cancellation));
    }

    [Fact]
    public void A_client_that_reads_nothing_is_disconnected_only_when_the_share_is_full()
    {
        ConnectionCharge stalled = Add();
        ConnectionCharge slow = Add();
        stalled.ReportUnsent(1 << 20);
        Check(ConnectionGuard.StallChecks);
        Assert.False(stalled.IsAborted);

        slow.ReportUnsent(Share.LimitBytes);
        for (int i = 0; i < 2 * ConnectionGuard.StallChecks; i++)
        {
            slow.MarkProgress();
            Check(1);
        }

        Assert.Equal((true, false), (stalled.IsAborted, slow.IsAborted));
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task A_guest_may_write_but_not_watch_and_is_then_asked_to_leave()
    {
        Fill();
        await using ClientPortServer server = await ClientPortServer.StartAsync(guard: _guard);
        using var client = new GrpcTestClient(server.Address);
        Assert.Equal(2, (await client.UnaryAsync(Put, new PutRequest(), PutResponse.Parser)).Header.Revision);
        GrpcReply watch = await client.CallAsync("/etcdserverpb.Watch/Watch", GrpcTestClient.Frame(new WatchRequest()));
        Assert.Equal((StatusCode.Unavailable, EtcdErrors.TooManyRequests.Message), (watch.Code!.Value, watch.Message));

        await using FrameClient idle = await FrameClient.ConnectAsync(server.Address);
        Assert.Equal("", await idle.ReceiveErrorsAsync());
        Check(ConnectionGuard.GuestChecks);
        Assert.Equal(Http2Error.None, await idle.ReceiveGoodbyeAsync());
    }

    [Fact]
    public async Task Unread_responses_count_until_further_calls_are_refused_before_they_run()
    {
        await using ClientPortServer server = await ClientPortServer.StartAsync(guard: _guard);
        server.KeyValue.OnRange = (_, _) => new(new RangeResponse { Kvs = { new KeyValue { Value = ByteString.CopyFrom(new byte[4000]) } } });
        await using (FrameClient client = await FrameClient.ConnectAsync(server.Address, (InitialWindow, 0)))
        {
            Assert.Equal("", await client.ReceiveErrorsAsync());
            long othersBytes = Share.LimitBytes + _guard.SpareBytes - (200 * 1024);
            Share.Take(othersBytes);
            int calls = 0;
            bool isRefused = false;
            while (!isRefused && calls < 100)
            {
                int id = (2 * calls++) + 1;
                await client.CallAsync(id, Range);
                await client.SendAsync(Http2FrameType.Data, Http2Flags.EndStream, id, GrpcTestClient.Frame(new RangeRequest()));
                isRefused = (await client.ReceiveAsync(Http2FrameType.Headers))!.Value.Frame.Has(Http2Flags.EndStream);
            }

            Assert.InRange(calls, 15, 30);
            Assert.Equal(calls - 1, server.KeyValue.Calls);
            Share.Release(othersBytes);
        }

        await SmallNode.UntilAsync(() => Share.UsedBytes == 0);
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task When_others_hold_the_memory_for_sending_a_large_response_arrives_in_small_frames()
    {
        const int ValueBytes = 50_000;
        Add().ReportUnsent(_guard.FreeSendBytes);
        await using ClientPortServer server = await ClientPortServer.StartAsync(guard: _guard);
        server.KeyValue.OnRange = (_, _) => new(new RangeResponse { Kvs = { new KeyValue { Value = ByteString.CopyFrom(new byte[ValueBytes]) } } });
        await using FrameClient client = await FrameClient.ConnectAsync(server.Address);
        await client.CallAsync(1, Range);
        await client.SendAsync(Http2FrameType.Data, Http2Flags.EndStream, 1, GrpcTestClient.Frame(new RangeRequest()));
        for (int received = 0; received < ValueBytes;)
        {
            int bytes = (await client.ReceiveAsync(Http2FrameType.Data))!.Value.Payload.Length;
            Assert.InRange(bytes, 1, 4096);
            received += bytes;
        }
    }

    private ConnectionCharge Add(bool isEncrypted = false) => _guard.Add(new DefaultConnectionContext(), isEncrypted);

    /// <summary>Adds as many connections as are admitted.</summary>
    private List<ConnectionCharge> Fill(bool isEncrypted = false)
    {
        List<ConnectionCharge> admitted = [];
        ConnectionCharge next;
        while (!(next = Add(isEncrypted)).IsGuest)
        {
            admitted.Add(next);
        }

        _guard.Remove(next);
        return admitted;
    }

    private void CheckBeside(long keyBytes, params PoolHolder[] watchStreams)
    {
        _budget.DividePool(keyBytes);
        _guard.Check(watchStreams);
    }

    private void Check(int times)
    {
        for (int i = 0; i < times; i++)
        {
            CheckBeside(keyBytes: 0);
        }
    }
}
