using System.Net;
using System.Net.Sockets;
using System.Text;
using Microsoft.Extensions.Logging;
using WebEtcd.Peers.Links;
using WebEtcd.Peers.Protocol;
using WebEtcd.Peers.Tests.Fakes;
using WebEtcd.Shared.Errors;
using WebEtcd.Testing;
using WebEtcd.Testing.Network;

namespace WebEtcd.Peers.Tests;

/// <summary>Calls between members.</summary>
public sealed class CallTests
{
    [Fact]
    public async Task A_call_transfers_method_request_and_response()
    {
        await using var a = new TestPeer(1);
        await using var b = new TestPeer(2);
        await TestPeer.ConnectAsync(a, b);
        b.Handler.Serve = (from, method, request, _) =>
            Task.FromResult<ReadOnlyMemory<byte>>(Encoding.UTF8.GetBytes($"{from} {method} {Encoding.UTF8.GetString(request.Span)}"));
        ReadOnlyMemory<byte> answer = await a.Transport.CallAsync(2, PeerMethod.HashKv, "rev 5"u8.ToArray(), default).Soon();
        Assert.Equal("1 HashKv rev 5", Encoding.UTF8.GetString(answer.Span));
        answer = await a.Transport.CallAsync(2, PeerMethod.Observe, default, default).Soon();
        Assert.Equal("1 Observe ", Encoding.UTF8.GetString(answer.Span));
    }

    [Theory]
    [InlineData(1)]
    public async Task Concurrent_calls_get_their_own_responses(int seed)
    {
        await using var a = new TestPeer(1);
        await using var b = new TestPeer(2);
        await TestPeer.ConnectAsync(a, b);
        var random = new Random(seed);
        TaskCompletionSource[] gates = Enumerable.Range(0, 300).Select(_ => new TaskCompletionSource()).ToArray();
        b.Handler.Serve = async (_, _, request, _) =>
        {
            await gates[BitConverter.ToInt32(request.Span)].Task;
            return request;
        };
        Task<ReadOnlyMemory<byte>>[] calls = [.. Enumerable.Range(0, gates.Length).Select(i => a.Transport.CallAsync(2, PeerMethod.LeaseKeepAlive, BitConverter.GetBytes(i), default))];
        foreach (int i in Enumerable.Range(0, gates.Length).OrderBy(_ => random.Next()))
        {
            gates[i].SetResult();
        }

        for (int i = 0; i < calls.Length; i++)
        {
            Assert.Equal(i, BitConverter.ToInt32((await calls[i].Soon()).Span));
        }
    }

    [Fact]
    public async Task Known_errors_are_returned_unchanged_and_others_as_internal()
    {
        await using var a = new TestPeer(1);
        await using var b = new TestPeer(2);
        await TestPeer.ConnectAsync(a, b);
        b.Handler.Serve = (_, method, _, _) => throw (method == PeerMethod.LeaseKeepAlive ? new EtcdException(EtcdErrors.LeaseNotFound) : new InvalidOperationException("oh"));
        Assert.Equal(EtcdErrors.LeaseNotFound, (await FailAsync(a.Transport.CallAsync(2, PeerMethod.LeaseKeepAlive, default, default))).Error);
        Assert.Equal(StatusCode.Internal, (await FailAsync(a.Transport.CallAsync(2, PeerMethod.Observe, default, default))).Error.Code);
        Assert.Contains(b.Logged(LogLevel.Error), text => text.Contains("call Observe of peer 1 failed", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_cancelled_call_ends_at_once_on_both_sides()
    {
        await using var a = new TestPeer(1);
        await using var b = new TestPeer(2);
        await TestPeer.ConnectAsync(a, b);
        var started = new TaskCompletionSource();
        var cancelled = new TaskCompletionSource();
        b.Handler.Serve = async (_, _, _, cancellation) =>
        {
            started.SetResult();
            await Task.Delay(Timeout.Infinite, cancellation)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
            cancelled.SetResult();
            cancellation.ThrowIfCancellationRequested();
            return default;
        };
        using var patience = new CancellationTokenSource();
        Task<ReadOnlyMemory<byte>> call = a.Transport.CallAsync(2, PeerMethod.Observe, default, patience.Token);
        await started.Task.Soon();
        await patience.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => call.Soon());
        await cancelled.Task.Soon();

        b.Handler.Serve = (_, _, request, _) => Task.FromResult(request);
        Assert.Equal([7], (await a.Transport.CallAsync(2, PeerMethod.Observe, new byte[] { 7 }, default).Soon()).ToArray());
    }

    [Fact]
    public async Task A_member_that_cannot_be_reached_is_unavailable()
    {
        await using var a = new TestPeer(1);
        a.Transport.SetPeers([new PeerAddress(2, [new Uri("http://127.0.0.1:1")])]);
        foreach (ulong member in (ulong[])[2, 3])
        {
            EtcdException failure = await FailAsync(a.Transport.CallAsync(member, PeerMethod.Members, default, default));
            Assert.Equal((StatusCode.Unavailable, true), (failure.Error.Code, failure.IsUnsent));
        }
    }

    [Fact]
    public async Task Calls_to_a_killed_member_fail_and_succeed_after_its_restart()
    {
        await using var a = new TestPeer(1);
        var b = new TestPeer(2, port: LoopbackPorts.Free());
        await TestPeer.ConnectAsync(a, b);
        var started = new TaskCompletionSource();
        b.Handler.Serve = async (_, _, _, cancellation) =>
        {
            started.TrySetResult();
            await Task.Delay(Timeout.Infinite, cancellation);
            return default;
        };
        Task<ReadOnlyMemory<byte>> call = a.Transport.CallAsync(2, PeerMethod.Observe, default, default);
        await started.Task.Soon();
        await b.DisposeAsync();
        EtcdException failure = await FailAsync(call);
        Assert.Equal((StatusCode.Unavailable, false), (failure.Error.Code, failure.IsUnsent));

        await using var again = new TestPeer(2, port: b.Port);
        await a.UntilAsync(links => links[0].IsConnected);
        byte[]? answer = null;
        while (answer is null)
        {
            try
            {
                answer = (await a.Transport.CallAsync(2, PeerMethod.Observe, new byte[] { 1 }, default).Soon()).ToArray();
            }
            catch (EtcdException e)
            {
                // The end of the old connection may not be detected yet.
                Assert.Equal(StatusCode.Unavailable, e.Error.Code);
            }
        }

        Assert.Equal([1], answer);
    }

    [Fact]
    public async Task Calls_to_a_silent_member_fail()
    {
        using var listener = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        listener.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        listener.Listen();
        var options = new PeerTransportOptions { PingInterval = TimeSpan.FromMilliseconds(50), SilenceLimit = TimeSpan.FromMilliseconds(300) };
        await using var a = new TestPeer(1, options);
        a.Transport.SetPeers([new PeerAddress(2, [new Uri($"http://127.0.0.1:{((IPEndPoint)listener.LocalEndPoint!).Port}")])]);
        using RawPeer raft = await RawPeer.AcceptAsync(listener, 2);
        Task<ReadOnlyMemory<byte>> call = a.Transport.CallAsync(2, PeerMethod.Observe, default, default);
        using RawPeer calls = await RawPeer.AcceptAsync(listener, 2);
        Assert.Equal(StatusCode.Unavailable, (await FailAsync(call)).Error.Code);
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task A_call_may_take_long_while_pings_are_answered()
    {
        using var listener = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        listener.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        listener.Listen();
        var options = new PeerTransportOptions
        {
            PingInterval = TimeSpan.FromMilliseconds(50), SilenceLimit = TimeSpan.FromSeconds(1), DialTimeout = Patience.Long,
        };
        await using var a = new TestPeer(1, options);
        a.Transport.SetPeers([new PeerAddress(2, [new Uri($"http://127.0.0.1:{((IPEndPoint)listener.LocalEndPoint!).Port}")])]);
        using RawPeer raft = await RawPeer.AcceptAsync(listener, 2);
        Task<ReadOnlyMemory<byte>> call = a.Transport.CallAsync(2, PeerMethod.HashKv, default, default);
        using RawPeer calls = await RawPeer.AcceptAsync(listener, 2);
        var request = NumberedFrame.Read((await calls.NextAsync())!.Value);
        Assert.Equal(FrameKind.Request, request.Kind);

        // Twice as many pings as are sent before a silent member is disconnected.
        var answer = new FrameBuffer();
        for (int i = 0; i < 40; i++)
        {
            var ping = NumberedFrame.Read((await calls.NextAsync())!.Value);
            Assert.Equal(FrameKind.Ping, ping.Kind);
            answer.Clear();
            NumberedFrame.Write(answer, FrameKind.Pong, ping.Number, 0, []);
            await calls.SendAsync(answer.Written);
        }

        Assert.False(call.IsCompleted);
        answer.Clear();
        NumberedFrame.Write(answer, FrameKind.Response, request.Number, 0, "done"u8);
        await calls.SendAsync(answer.Written);
        Assert.Equal("done", Encoding.UTF8.GetString((await call.Soon()).Span));
    }

    [Fact]
    public async Task The_size_of_requests_and_responses_is_limited()
    {
        var options = new PeerTransportOptions { MaxCallBytes = 1000, DialTimeout = Patience.Long };
        await using var a = new TestPeer(1, options);
        await using var b = new TestPeer(2, options);
        await TestPeer.ConnectAsync(a, b);
        Assert.Equal(1000, (await a.Transport.CallAsync(2, PeerMethod.Observe, new byte[1000], default).Soon()).Length);
        Assert.Equal(EtcdErrors.RequestTooLarge, (await FailAsync(a.Transport.CallAsync(2, PeerMethod.Observe, new byte[1001], default))).Error);
        b.Handler.Serve = (_, _, _, _) => Task.FromResult<ReadOnlyMemory<byte>>(new byte[1001]);
        Assert.Equal(StatusCode.ResourceExhausted, (await FailAsync(a.Transport.CallAsync(2, PeerMethod.Observe, default, default))).Error.Code);
    }

    [Fact]
    public async Task Calls_beyond_the_limit_are_rejected()
    {
        await using var a = new TestPeer(1);
        await using var b = new TestPeer(2, new PeerTransportOptions { MaxCallsInFlight = 1 });
        await TestPeer.ConnectAsync(a, b);
        var gate = new TaskCompletionSource<ReadOnlyMemory<byte>>();
        var started = new TaskCompletionSource();
        b.Handler.Serve = (_, _, _, _) =>
        {
            started.TrySetResult();
            return gate.Task;
        };
        Task<ReadOnlyMemory<byte>> first = a.Transport.CallAsync(2, PeerMethod.Observe, default, default);

        // Otherwise the second call could arrive first.
        await started.Task.Soon();
        Assert.Equal(EtcdErrors.TooManyRequests, (await FailAsync(a.Transport.CallAsync(2, PeerMethod.Observe, default, default))).Error);
        gate.SetResult(new byte[] { 1 });
        Assert.Equal([1], (await first.Soon()).ToArray());
    }

    [Fact]
    public async Task Calls_over_a_blocked_link_wait_until_they_are_cancelled()
    {
        await using var a = new TestPeer(1, new PeerTransportOptions { DialTimeout = TimeSpan.FromMilliseconds(200) });
        await using var b = new TestPeer(2);
        await TestPeer.ConnectAsync(a, b);
        a.Transport.SetBlocked(2, inbound: false, outbound: true);
        Assert.Equal(StatusCode.Unavailable, (await FailAsync(a.Transport.CallAsync(2, PeerMethod.Observe, default, default))).Error.Code);
        Assert.Equal([1], (await b.Transport.CallAsync(1, PeerMethod.Observe, new byte[] { 1 }, default).Soon()).ToArray());
    }

    [Fact]
    public async Task A_dead_connection_is_closed_although_each_of_its_calls_is_cancelled_before_the_limit()
    {
        using var listener = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        listener.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        listener.Listen();
        await using var a = new TestPeer(1, new PeerTransportOptions
        {
            DialTimeout = Patience.Long, PingInterval = TimeSpan.FromMilliseconds(50), SilenceLimit = TimeSpan.FromMilliseconds(500),
            CallIdleTime = TimeSpan.FromHours(1), MinBackoff = TimeSpan.FromHours(1), MaxBackoff = TimeSpan.FromHours(1),
        });
        a.Transport.SetPeers([new PeerAddress(2, [new Uri($"http://{listener.LocalEndPoint}")])]);
        using RawPeer forRaft = await RawPeer.AcceptAsync(listener, 2);
        using var cancellation = new CancellationTokenSource();
        Task call = a.Transport.CallAsync(2, PeerMethod.Observe, default, cancellation.Token);
        using RawPeer forCalls = await RawPeer.AcceptAsync(listener, 2);
        Assert.Equal(FrameKind.Request, (await forCalls.NextAsync())?.Kind);

        await cancellation.CancelAsync();
        await Assert.ThrowsAnyAsync<Exception>(() => call);

        Task closed = forCalls.UntilClosedAsync();
        await Patience.UntilAsync(() =>
        {
            using var impatient = new CancellationTokenSource();
            _ = a.Transport.CallAsync(2, PeerMethod.Observe, default, impatient.Token);
            impatient.Cancel();
            return closed.IsCompleted;
        });
        await closed;
    }

    [Fact]
    public async Task Calls_after_the_transport_has_stopped_return_that_the_server_stopped()
    {
        var a = new TestPeer(1);
        await using var b = new TestPeer(2);
        await TestPeer.ConnectAsync(a, b);
        var started = new TaskCompletionSource();
        b.Handler.Serve = async (_, _, _, cancellation) =>
        {
            started.SetResult();
            await Task.Delay(Timeout.Infinite, cancellation);
            return default;
        };
        Task<ReadOnlyMemory<byte>> waiting = a.Transport.CallAsync(2, PeerMethod.Observe, default, default);
        await started.Task.Soon();
        await a.DisposeAsync();
        Assert.Equal(EtcdErrors.Stopped, (await FailAsync(waiting)).Error);
        Assert.Equal(EtcdErrors.Stopped, (await FailAsync(a.Transport.CallAsync(2, PeerMethod.Observe, default, default))).Error);
    }

    [Fact]
    public async Task A_process_that_is_not_a_member_may_only_request_the_members()
    {
        await using var b = new TestPeer(2);
        b.Handler.Serve = (from, _, request, _) => Task.FromResult<ReadOnlyMemory<byte>>((byte[])[(byte)from, .. request.ToArray()]);
        var client = new PeerClient(new PeerTransportOptions { DialTimeout = Patience.Long, SilenceLimit = Patience.Long }, new PlainPeerStreams());
        Assert.Equal([0, 5], (await client.CallUrlAsync(b.Url, PeerMethod.Members, new byte[] { 5 }, default).Soon()).ToArray());
        Assert.Equal(EtcdErrors.PermissionDenied, (await FailAsync(client.CallUrlAsync(b.Url, PeerMethod.Observe, default, default))).Error);
        b.Handler.Serve = (_, _, _, _) => throw new EtcdException(EtcdErrors.NoLeader);
        Assert.Equal(EtcdErrors.NoLeader, (await FailAsync(client.CallUrlAsync(b.Url, PeerMethod.Members, default, default))).Error);
    }

    [Fact]
    public async Task A_url_without_a_member_is_unavailable_and_named_in_the_error()
    {
        var client = new PeerClient(new PeerTransportOptions { DialTimeout = TimeSpan.FromMilliseconds(200), SilenceLimit = TimeSpan.FromMilliseconds(400) }, new PlainPeerStreams());
        EtcdException refused = await FailAsync(client.CallUrlAsync(new Uri("http://127.0.0.1:1"), PeerMethod.Members, default, default));
        Assert.Equal(StatusCode.Unavailable, refused.Error.Code);
        Assert.Contains("http://127.0.0.1:1", refused.Message, StringComparison.Ordinal);

        using var deaf = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        deaf.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        deaf.Listen();
        EtcdException silent = await FailAsync(client.CallUrlAsync(new Uri($"http://127.0.0.1:{((IPEndPoint)deaf.LocalEndPoint!).Port}"), PeerMethod.Members, default, default));
        Assert.Contains("no answer within", silent.Message, StringComparison.Ordinal);
    }

    private static Task<EtcdException> FailAsync(Task call) => Assert.ThrowsAsync<EtcdException>(() => call.Soon());
}
