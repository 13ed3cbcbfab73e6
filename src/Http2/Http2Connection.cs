using System.IO.Pipelines;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core.Features;

namespace WebEtcd.Http2;

/// <summary>
/// One connection that speaks HTTP/2 (RFC 9113). If several threads end a request at once, the thread that removes it from the open streams
/// completes it. Each buffer and queue that a client can fill has a limit.
/// </summary>
internal sealed class Http2Connection
{
    private const int SettingSize = Http2Frame.SettingSize;

    /// <summary>Maximum time for sending the last responses after the connection has ended.</summary>
    private static readonly TimeSpan DrainTimeout = TimeSpan.FromSeconds(20);

    /// <summary>Maximum time for which the send buffer may stay overfull.</summary>
    private static readonly TimeSpan OverfullTimeout = TimeSpan.FromSeconds(10);

    private static readonly TimeSpan OverfullCheckInterval = TimeSpan.FromMilliseconds(10);

    private readonly ConnectionContext _transport;

    // Kept here, because FallbackConnection replaces the pipes of the transport.
    private readonly PipeReader _reader;
    private readonly Http2Options _options;
    private readonly Http2Fallback? _fallback;
    private readonly RequestDelegate _application;
    private readonly ILogger _logger;
    private readonly IConnectionMemory? _memory;
    private readonly OpenStreams _streams;
    private readonly List<Http2Stream> _newRequests = [];
    private readonly Http2Input _input;
    private readonly Http2Output _output;
    private readonly IFrameSender _sender;
    private readonly GoAwaySender _goAway;
    private readonly UploadStop _uploadStop;
    private FallbackConnection? _fallbackConnection;
    private int _runningHandlers;
    private int _receiveWindow;
    private int _consumedBytes;

    public Http2Connection(
        ConnectionContext transport, Http2Options options, RequestDelegate application, ILogger logger, Http2Fallback? fallback = null)
    {
        _transport = transport;
        _reader = transport.Transport.Input;
        _options = options;
        _fallback = fallback;
        _application = application;
        _logger = logger;
        _receiveWindow = options.ConnectionWindowBytes;
        _memory = Features.Get<IConnectionMemory>();
        _sender = Features.Get<RecordWriter>() is { } records
            ? new TlsFrameSender(Features.GetRequiredFeature<ISslStreamFeature>().SslStream, records, _memory)
            : new FrameSender(Features.GetRequiredFeature<IConnectionSocketFeature>().Socket);
        _streams = new OpenStreams(_memory);
        _output = new Http2Output(_sender, options.MaxUnsentBytes, OnResponseSent, _memory);
        _input = new Http2Input(this, _output);
        Timeouts = new ConnectionTimeouts(options, Environment.TickCount64);
        _goAway = new GoAwaySender(_input, _output, Timeouts);
        _uploadStop = new UploadStop(_output);

        // SETTINGS must be the first frame (RFC 9113, section 3.4), so it is queued before a stop or a timer can send a GOAWAY.
        SendSettings();
    }

    /// <summary>Features that the transport and the port have set for the connection.</summary>
    public IFeatureCollection Features => _transport.Features;

    /// <summary>Whether the connection can be closed: the client knows the last request that is served, and no request is open.</summary>
    public bool IsDrained => _goAway.IsComplete && _streams.Count == 0;

    public ConnectionTimeouts Timeouts { get; }

    private string Peer => _transport.RemoteEndPoint?.ToString() ?? "";

    /// <summary>Serves the connection until one side ends it.</summary>
    public async Task RunAsync()
    {
        CancellationToken stopping = Features.Get<IConnectionLifetimeNotificationFeature>()?.ConnectionClosedRequested ?? default;
        await using CancellationTokenRegistration onStopping = stopping.UnsafeRegister(static state => ((Http2Connection)state!)._goAway.Begin(), this);
        Http2Error error = Http2Error.None;
        string reason = "closed by the client or by the server";
        try
        {
            await _input.ReadAsync(_reader);
        }
        catch (Http2Exception protocolError)
        {
            (error, reason) = (protocolError.Error, protocolError.Message);
        }
#pragma warning disable CA1031 // Sockets throw many types of exceptions, and open calls must end after each of them.
        catch (Exception connectionError)
#pragma warning restore CA1031
        {
            reason = connectionError.Message;
        }

        Http2Log.Ended(_logger, Peer, reason);
        if (error == Http2Error.EnhanceYourCalm && _streams.Count > 0)
        {
            // Clients report that code as "resource exhausted", which means "no effect". But an open call may have been applied.
            error = Http2Error.Internal;
        }

        foreach (Http2Stream stream in _streams.GetAll())
        {
            Abort(stream);
        }

        if (error != Http2Error.None)
        {
            _goAway.Fail(error);
        }

        _output.Close();
        await _output.Closed.WaitAsync(DrainTimeout).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (_output.Closed.IsCompleted)
        {
            await _sender.CloseAsync(_reader);
        }
        else
        {
            _transport.Abort(new ConnectionAbortedException("the client does not read the last responses"));
        }

        if (_fallbackConnection is not null)
        {
            await _fallbackConnection.CloseAsync();
        }
    }

    /// <summary>Pings a silent client, and ends the connection if the client is dead or has been idle for too long. Call each second while due.</summary>
    public void CheckTimeouts(long nowMs)
    {
        _goAway.CompleteIfLate();
        StopReadingIfDrained();
        _uploadStop.StopSilent(nowMs);
        switch (Timeouts.Check(nowMs, hasCalls: _streams.Count > 0))
        {
            case TimeoutAction.Abort:
                _transport.Abort(new ConnectionAbortedException("the client does not answer pings"));
                break;
            case TimeoutAction.GoAway:
                _goAway.Begin();
                break;
            case TimeoutAction.Ping:
                _output.SendControlFrame(Http2FrameType.Ping, Http2Flags.None, 0, [0, 0, 0, 0, 0, 0, 0, 0]);
                break;
        }
    }

    /// <summary>Records that bytes have arrived, so the client is alive.</summary>
    public void OnReceived() => Timeouts.OnReceived(Environment.TickCount64);

    public IEnumerable<Http2Stream> GetOpenStreams() => _streams.GetAll();

    /// <summary>Accepts or refuses a new request. <see cref="StartRequests"/> runs the accepted requests when all received bytes are parsed.</summary>
    /// <exception cref="Http2Exception">The client opens and resets requests faster than they can be answered.</exception>
    public void OnRequest(int id, List<HeaderField> header, int headerBytes, bool isComplete)
    {
        if (Volatile.Read(ref _runningHandlers) > 2 * _options.MaxStreams)
        {
            throw new Http2Exception(Http2Error.EnhanceYourCalm, "too many requests were reset");
        }

        // A header that is somewhat too large gets an answer that says so. The fallback server sends status 431.
        bool isForwarded = _fallback is not null && _fallback.Takes(header);
        bool isTooLarge = headerBytes > 2 * Http2Input.MaxHeaderListBytes;
        if (isTooLarge || _goAway.IsRefusing || HasTooManyStreams())
        {
            _output.SendControlFrame(Http2FrameType.ResetStream, id, (uint)(isTooLarge ? Http2Error.EnhanceYourCalm : Http2Error.RefusedStream));
            return;
        }

        Http2Stream stream = _streams.TakeReusable() ?? new Http2Stream(this, _output);
        stream.Open(id, _options.StreamWindowBytes, isComplete);
        if (isForwarded)
        {
            _fallbackConnection ??= new FallbackConnection(_transport, _fallback!.ServeAsync, _goAway.Begin);
            stream.Forwarded = new ForwardedRequest(_fallbackConnection, [.. header], hasBody: !isComplete);

            // Only the fallback server knows this field of WebSockets.
            header.RemoveAll(static field => field.Name == ":protocol");
        }

        if (!stream.TrySetHeader(header))
        {
            stream.ReleaseBuffers();
            _streams.KeepForReuse(stream);
            _output.SendControlFrame(Http2FrameType.ResetStream, id, (uint)Http2Error.Protocol);
            return;
        }

        stream.Context.IsHeaderTooLarge = headerBytes > Http2Input.MaxHeaderListBytes;
        Timeouts.OnUsed(Environment.TickCount64);
        _streams.Add(stream);
        _newRequests.Add(stream);
    }

    /// <summary>Runs the new requests on the thread pool.</summary>
    public void StartRequests()
    {
        foreach (Http2Stream stream in _newRequests)
        {
            Interlocked.Increment(ref _runningHandlers);
            ThreadPool.UnsafeQueueUserWorkItem(stream, preferLocal: false);
        }

        _newRequests.Clear();
    }

    /// <summary>Delays further requests until the client has read the responses that have piled up.</summary>
    /// <exception cref="Http2Exception">The client does not read them in time.</exception>
    public async Task WaitWhileOverfullAsync()
    {
        long endMs = Environment.TickCount64 + (long)OverfullTimeout.TotalMilliseconds;
        while (_output.IsOverfull && !_output.Closed.IsCompleted)
        {
            bool isInTime = Environment.TickCount64 < endMs;
            Http2Exception.Require(isInTime, "the client sends requests without reading the responses", Http2Error.EnhanceYourCalm);
            await Task.Delay(OverfullCheckInterval);
        }
    }

    /// <summary>Runs the handler of a request and completes the response. Never throws.</summary>
    public async Task HandleAsync(Http2Stream stream)
    {
        try
        {
            await (stream.Forwarded is { } request ? ForwardAsync(stream, request) : _application(stream.Context.Http));
        }
#pragma warning disable CA1031 // An exception must end only the call that threw it.
        catch (Exception error)
#pragma warning restore CA1031
        {
            Http2Log.CallFailed(_logger, stream.Context.Path, Peer, error);
            Reset(stream, Http2Error.Internal);
        }

        Interlocked.Decrement(ref _runningHandlers);
        _output.Finish(stream);
    }

    /// <summary>Aborts a request and its response, with an error code for the client.</summary>
    public void Reset(Http2Stream stream, Http2Error error)
    {
        if (Abort(stream))
        {
            _output.SendControlFrame(Http2FrameType.ResetStream, stream.Id, (uint)error);
        }
    }

    /// <summary>Aborts a request by its stream identifier. Returns false if the stream is closed.</summary>
    public bool TryReset(int id, Http2Error error)
    {
        bool isOpen = _streams.TryGet(id, out Http2Stream? stream);
        if (isOpen)
        {
            Reset(stream!, error);
        }

        return isOpen;
    }

    /// <summary>Handles a DATA frame. Its padding counts for flow control too.</summary>
    /// <param name="data">The part of the request's body.</param>
    /// <param name="size">Length of the frame's payload, with padding.</param>
    /// <param name="endsStream">Whether the client ends its side of the stream with this frame.</param>
    /// <param name="isLate">Whether the client had already ended its side of the stream, so that this frame breaks the protocol.</param>
    /// <exception cref="Http2Exception">The client has exceeded the connection's window.</exception>
    public void OnData(int id, ReadOnlySpan<byte> data, int size, bool endsStream, bool isLate)
    {
        if (Interlocked.Add(ref _receiveWindow, -size) < 0)
        {
            throw new Http2Exception(Http2Error.FlowControl, "DATA exceeds the window of the connection");
        }

        bool isOpen = _streams.TryGet(id, out Http2Stream? stream);
        if (isLate || !isOpen)
        {
            RestoreWindow(size);
            _uploadStop.OnFrame(id, endsStream);
            if (isLate && !TryReset(id, Http2Error.StreamClosed))
            {
                _output.SendControlFrame(Http2FrameType.ResetStream, id, (uint)Http2Error.StreamClosed);
            }

            return;
        }

        if (!stream!.TryUseWindow(size))
        {
            RestoreWindow(size);
            Reset(stream, Http2Error.FlowControl);
            return;
        }

        if (!stream.TryCountBody(data.Length, endsStream))
        {
            RestoreWindow(size);
            OnWrongLength(stream, endsStream);
            return;
        }

        stream.IsRequestComplete = endsStream;
        bool isAccepted = stream.RequestBody.Add(data, endsStream);
        OnConsumed(stream, isAccepted ? size - data.Length : size);
    }

    /// <summary>Handles a trailer, which ends the request. Its fields are ignored, since gRPC does not use them.</summary>
    public void OnTrailer(int id)
    {
        if (!_streams.TryGet(id, out Http2Stream? stream))
        {
            return;
        }

        if (!stream.TryCountBody(0, endsStream: true))
        {
            OnWrongLength(stream, endsStream: true);
            return;
        }

        stream.IsRequestComplete = true;
        stream.RequestBody.End();
    }

    /// <summary>Handles the client's answer to a ping.</summary>
    public void OnPingAck(ReadOnlySpan<byte> payload)
    {
        _goAway.OnPingAck(payload);
        _uploadStop.OnPingAck(payload);
        StopReadingIfDrained();
    }

    /// <summary>Handles a RST_STREAM frame.</summary>
    public void OnReset(int id)
    {
        _uploadStop.OnFrame(id, isEnd: true);
        if (_streams.TryGet(id, out Http2Stream? stream))
        {
            Abort(stream);
        }
    }

    public void OnWindowUpdate(int id, int bytes)
    {
        if (_streams.TryGet(id, out Http2Stream? stream) && !_output.TryEnlargeWindow(stream, bytes))
        {
            Reset(stream, Http2Error.FlowControl);
        }
    }

    /// <summary>Counts bytes of a request's body that the handler has read. The client gets a WINDOW_UPDATE frame after every half window.</summary>
    public void OnConsumed(Http2Stream stream, int bytes)
    {
        RestoreWindow(bytes);
        int increment = stream.IsRequestComplete ? 0 : stream.CountRead(bytes, _options.StreamWindowBytes / 2);
        if (increment > 0)
        {
            _output.SendWindowUpdate(stream, increment);
        }
    }

    /// <summary>
    /// Opens a stream's window for <see cref="IRequestWindow.Expect"/>. The connection's window is restored, but never enlarged: any stream
    /// could use the excess, also after this one has ended.
    /// </summary>
    public void OnExpected(Http2Stream stream, int bytes)
    {
        int increment = stream.IsRequestComplete ? 0 : stream.CountExpected(bytes, _options.StreamWindowBytes);
        if (increment > 0)
        {
            ReturnConsumedBytes();
            _output.SendWindowUpdate(stream, increment);
        }
    }

    /// <summary>The application admits its own calls, because it can name the reason of a refusal.</summary>
    private async Task ForwardAsync(Http2Stream stream, ForwardedRequest request)
    {
        int bytes = 0;
        if (_memory is not null && !_memory.TryBeginCall(CallKind.Forwarded, out bytes))
        {
            Reset(stream, Http2Error.RefusedStream);
            return;
        }

        try
        {
            await request.HandleAsync(stream, _output);
        }
        finally
        {
            _memory?.EndCall(CallKind.Forwarded, bytes);
        }
    }

    /// <summary>
    /// Handles a body that contradicts its Content-Length. When curl sees the status of a refusal, it ends its upload at once. A reset
    /// would cost it the rest of that response, so the response is completed (RFC 9113, section 8.1.1).
    /// </summary>
    private void OnWrongLength(Http2Stream stream, bool endsStream)
    {
        if (!endsStream || !_output.HasRefused(stream))
        {
            Reset(stream, Http2Error.Protocol);
            return;
        }

        stream.IsRequestComplete = true;
        stream.RequestBody.End(new IOException("the body of the request does not have its announced length"));
    }

    /// <summary>Does not count streams whose response is complete: the client may open its next stream before <see cref="OnResponseSent"/> has run.</summary>
    private bool HasTooManyStreams() => _streams.Count >= _options.MaxStreams && _streams.GetAll().Count(static stream => !stream.HasSentEnd) >= _options.MaxStreams;

    private void SendSettings()
    {
        Span<byte> settings = stackalloc byte[4 * SettingSize];
        Http2Frame.WriteSetting(settings, Http2Setting.MaxConcurrentStreams, _options.MaxStreams);
        Http2Frame.WriteSetting(settings[SettingSize..], Http2Setting.InitialWindowSize, _options.StreamWindowBytes);
        Http2Frame.WriteSetting(settings[(2 * SettingSize)..], Http2Setting.MaxHeaderListSize, Http2Input.MaxHeaderListBytes);
        Http2Frame.WriteSetting(settings[(3 * SettingSize)..], Http2Setting.EnableConnectProtocol, 1);
        _output.SendControlFrame(Http2FrameType.Settings, Http2Flags.None, 0, _fallback is null ? settings[..^SettingSize] : settings);
        SendConnectionWindowUpdate(_options.ConnectionWindowBytes - Http2Window.Initial);
    }

    private void RestoreWindow(int bytes)
    {
        if (bytes > 0 && Interlocked.Add(ref _consumedBytes, bytes) > _options.ConnectionWindowBytes / 2)
        {
            ReturnConsumedBytes();
        }
    }

    private void ReturnConsumedBytes()
    {
        int increment = Interlocked.Exchange(ref _consumedBytes, 0);
        Interlocked.Add(ref _receiveWindow, increment);
        SendConnectionWindowUpdate(increment);
    }

    /// <summary>
    /// Skips an increment of 0, for which the client would end the connection (RFC 9113, section 6.9). It occurs if two threads
    /// restore the window at once.
    /// </summary>
    private void SendConnectionWindowUpdate(int increment)
    {
        if (increment > 0)
        {
            _output.SendControlFrame(Http2FrameType.WindowUpdate, 0, (uint)increment);
        }
    }

    /// <summary>Closes a stream whose response has been sent or aborted, and whose handler has returned.</summary>
    private void OnResponseSent(Http2Stream stream)
    {
        Timeouts.OnUsed(Environment.TickCount64);

        // An aborted stream is not reused: other threads may still hold a reference to it.
        if (_streams.Remove(stream))
        {
            if (!stream.IsRequestComplete && stream.Forwarded is not null)
            {
                Timeouts.KeepDue();
                _uploadStop.Begin(stream.Id);
            }
            else if (!stream.IsRequestComplete)
            {
                _output.SendControlFrame(Http2FrameType.ResetStream, stream.Id, (uint)Http2Error.None);
            }

            RestoreWindow(stream.ReleaseBuffers());
            _streams.KeepForReuse(stream);
        }

        StopReadingIfDrained();
    }

    private bool Abort(Http2Stream stream)
    {
        if (!_streams.Remove(stream))
        {
            return false;
        }

        _output.Abort(stream);
        RestoreWindow(stream.RequestBody.TakeUnexamined());

        // The token comes first, so that a handler which the body's end wakes sees it. Its callbacks run on the thread pool, so that they
        // do not delay the connection's reader.
        stream.Context.Abort();
        stream.RequestBody.End(new IOException("the request was aborted"));
        return true;
    }

    private void StopReadingIfDrained()
    {
        if (IsDrained)
        {
            _reader.CancelPendingRead();
        }
    }
}

internal static partial class Http2Log
{
    [LoggerMessage(1, LogLevel.Debug, "connection {Peer} ended: {Reason}")]
    public static partial void Ended(ILogger logger, string peer, string reason);

    [LoggerMessage(2, LogLevel.Error, "call of {Path} by {Peer} failed outside its handler")]
    public static partial void CallFailed(ILogger logger, string path, string peer, Exception error);
}

/// <summary>
/// Keeps the socket open for a short time after the server's last byte. The operating system resets a connection that is closed with unread bytes, and the
/// client may then lose the end of the last response.
/// </summary>
internal static class LingeringClose
{
    private const long MaxBytes = 1 << 20;
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(1);

    /// <summary>Reads and discards all data that the client still sends, until the client closes its side or exceeds a limit. Never throws.</summary>
    public static async Task AwaitAsync(PipeReader input)
    {
        using var timeout = new CancellationTokenSource(Timeout);
        try
        {
            long bytes = 0;
            bool isOpen = true;
            while (isOpen && bytes < MaxBytes)
            {
                ReadResult read = await input.ReadAsync(timeout.Token);
                bytes += read.Buffer.Length;
                isOpen = !read.IsCompleted && !read.IsCanceled;
                input.AdvanceTo(read.Buffer.End);
            }
        }
        catch (Exception error) when (error is IOException or OperationCanceledException or InvalidOperationException or ConnectionAbortedException)
        {
            // The client has reset the connection, or keeps it open for longer than the limit.
        }
    }
}
