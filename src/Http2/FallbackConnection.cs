using System.Buffers;
using System.Buffers.Binary;
using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using System.IO.Pipelines;
using Microsoft.AspNetCore.Connections;

namespace WebEtcd.Http2;

/// <summary>A complete HTTP/2 server for the requests that the own server does not handle.</summary>
/// <param name="IsOwnContentType">Whether a request with this content type stays with the own server.</param>
/// <param name="ServeAsync">Serves HTTP/2 on the transport of a connection.</param>
internal sealed record Http2Fallback(Func<string, bool> IsOwnContentType, ConnectionDelegate ServeAsync)
{
    public bool Takes(List<HeaderField> header)
    {
        string? contentType = null;
        foreach ((string name, string value) in header)
        {
            if (name == "content-type")
            {
                contentType = contentType is null ? value : "";
            }
        }

        return contentType is null || !IsOwnContentType(contentType);
    }
}

/// <summary>
/// The client's side of an HTTP/2 connection in memory, to the fallback server. That server gets the real connection with another
/// transport, so it sees the client's address and certificate, and applies all its own rules and limits. Thread-safe.
/// </summary>
[SuppressMessage("Design", "CA1001:Types that own disposable fields should be disposable", Justification = "No wait handle is used.")]
internal sealed class FallbackConnection
{
    /// <summary>
    /// The window of a response. The server takes bytes within it as read, although they may still wait for the client. So it is as
    /// small as the responses that the memory budget does not count, and only a few responses get a larger one.
    /// </summary>
    public const int SmallWindowBytes = 16 * 1024;

    public const int LargeWindowBytes = 64 * 1024;

    private const int MaxLargeWindows = 16;

    /// <summary>Each update wakes the server. The window of the connection is about 2 GiB, so few are needed.</summary>
    private const int ConnectionUpdateBytes = 1024 * 1024;

    private readonly Pipe _requests = new(new PipeOptions(useSynchronizationContext: false));

    // The windows of the streams limit this pipe. If it paused the server, both sides could wait for each other's reads.
    private readonly Pipe _responses = new(ForwardedRequest.WithoutPauses);
    private readonly SemaphoreSlim _writeLock = new(1, 1);
    private readonly ConcurrentDictionary<int, ForwardedRequest> _open = new();
    private readonly FallbackWindows _windows = new();
    private readonly HpackDecoder _hpack = new();
    private readonly HeaderAssembly _header = new();
    private readonly Action _onEnding;
    private readonly Task _served;
    private int _lastStreamId = -1;
    private int _largeWindows;
    private int _receivedBytes;
    private bool _isEnding;
    private bool _isClosed;

    /// <param name="onEnding">Called when the fallback server accepts no further requests, perhaps several times.</param>
    public FallbackConnection(ConnectionContext connection, ConnectionDelegate serve, Action onEnding)
    {
        _onEnding = onEnding;
        var frames = new FrameBuffer();
        Span<byte> settings = frames.Add(Http2Frame.SettingSize, Http2FrameType.Settings, Http2Flags.None, 0);
        Http2Frame.WriteSetting(settings, Http2Setting.InitialWindowSize, SmallWindowBytes);
        Span<byte> increment = frames.Add(sizeof(int), Http2FrameType.WindowUpdate, Http2Flags.None, 0);
        BinaryPrimitives.WriteInt32BigEndian(increment, int.MaxValue - Http2Window.Initial);
        _requests.Writer.Write(Http2Input.Preface);
        Append(frames);
        connection.Features.Set(this);
        connection.Transport = new DuplexPipe(_requests.Reader, _responses.Writer);
        _served = Task.WhenAll(Task.Run(() => ServeAsync(connection, serve)), Task.Run(ReadAsync));
    }

    /// <summary>Sends the header of a request. Returns false if the server accepts no further requests.</summary>
    public async ValueTask<bool> TryOpenAsync(ForwardedRequest request)
    {
        await _writeLock.WaitAsync();
        try
        {
            if (_isEnding || _isClosed)
            {
                return false;
            }

            _lastStreamId += 2;
            request.Id = _lastStreamId;
            _open[request.Id] = request;
            var frames = new FrameBuffer();
            frames.AddHeader(request.Id, HeaderBlock.EncodeFields(Array.ConvertAll(request.Header, ForwardedAuthority.Repair)), endsStream: !request.HasBody);
            Append(frames);
            await _requests.Writer.FlushAsync();
            return true;
        }
        finally
        {
            _writeLock.Release();
        }
    }

    /// <summary>Sends a part of a request's body, as fast as the server's windows allow.</summary>
    public async ValueTask SendDataAsync(ForwardedRequest request, ReadOnlyMemory<byte> data, CancellationToken cancellation)
    {
        while (!data.IsEmpty)
        {
            int size = await _windows.TakeAsync(request, Math.Min(data.Length, Http2Frame.MaxPayload), cancellation);
            await SendAsync(Http2FrameType.Data, Http2Flags.None, request.Id, data[..size]);
            data = data[size..];
        }
    }

    /// <summary>Sends a frame whose payload is one number.</summary>
    public ValueTask SendAsync(Http2FrameType type, int streamId, int number)
    {
        byte[] payload = new byte[sizeof(int)];
        BinaryPrimitives.WriteInt32BigEndian(payload, number);
        return SendAsync(type, Http2Flags.None, streamId, payload);
    }

    public async ValueTask SendAsync(Http2FrameType type, byte flags, int streamId, ReadOnlyMemory<byte> payload)
    {
        await _writeLock.WaitAsync();
        try
        {
            if (!_isClosed)
            {
                PipeWriter writer = _requests.Writer;
                Http2Frame.Write(writer.GetSpan(Http2Frame.HeaderSize), payload.Length, type, flags, streamId);
                writer.Advance(Http2Frame.HeaderSize);
                await writer.WriteAsync(payload);
            }
        }
        finally
        {
            _writeLock.Release();
        }
    }

    /// <summary>Gives a response the large window until <see cref="Remove"/>. Returns false if too many responses have it.</summary>
    public bool TryTakeLargeWindow(ForwardedRequest request)
    {
        request.HasLargeWindow = Interlocked.Increment(ref _largeWindows) <= MaxLargeWindows;
        if (!request.HasLargeWindow)
        {
            Interlocked.Decrement(ref _largeWindows);
        }

        return request.HasLargeWindow;
    }

    /// <summary>Returns null if the request has ended.</summary>
    /// <param name="streamId">The identifier that the fallback server sees.</param>
    public ForwardedRequest? Find(int streamId) => _open.GetValueOrDefault(streamId);

    /// <summary>Ignores all further frames of a request.</summary>
    public void Remove(ForwardedRequest request)
    {
        _open.TryRemove(request.Id, out _);
        if (request.HasLargeWindow)
        {
            Interlocked.Decrement(ref _largeWindows);
        }
    }

    /// <summary>Ends the server's input, and waits until its handlers have returned.</summary>
    public async Task CloseAsync()
    {
        await CloseRequestsAsync();
        await _served;
    }

    private void Append(FrameBuffer frames)
    {
        FrameBatch batch = frames.Take();
        _requests.Writer.Write(batch.SingleBuffer.AsSpan(0, batch.Length));
        batch.Free();
    }

    private async Task CloseRequestsAsync()
    {
        await _writeLock.WaitAsync();
        _isClosed = true;
        await _requests.Writer.CompleteAsync();
        _writeLock.Release();
    }

    private async Task ServeAsync(ConnectionContext connection, ConnectionDelegate serve)
    {
        try
        {
            await serve(connection);
        }
        finally
        {
            await _requests.Reader.CompleteAsync();
            await _responses.Writer.CompleteAsync();
        }
    }

    private async Task ReadAsync()
    {
        try
        {
            ReadResult read;
            do
            {
                read = await _responses.Reader.ReadAsync();
                ReadOnlySequence<byte> rest = read.Buffer;
                while (Http2Frame.TryRead(rest, out Http2Frame frame) && rest.Length >= Http2Frame.HeaderSize + frame.Length)
                {
                    ReadOnlySequence<byte> payload = rest.Slice(Http2Frame.HeaderSize, frame.Length);
                    await (frame.Type == Http2FrameType.Data ? OnDataAsync(frame, payload) : OnFrameAsync(frame, payload.ToArray()));
                    rest = rest.Slice(payload.End);
                }

                _responses.Reader.AdvanceTo(rest.Start, rest.End);
            }
            while (!read.IsCompleted);
        }
        finally
        {
            await _responses.Reader.CompleteAsync();
            await CloseRequestsAsync();
            FailRequestsAfter(0, Http2Error.Internal);
            _onEnding();
        }
    }

    /// <summary>Restores the connection's window without waiting for the client, so that a stalled response does not stop the others.</summary>
    private async ValueTask OnDataAsync(Http2Frame frame, ReadOnlySequence<byte> payload)
    {
        if (_open.TryGetValue(frame.StreamId, out ForwardedRequest? request))
        {
            await request.OnDataAsync(payload, frame.Has(Http2Flags.EndStream));
        }

        _receivedBytes += frame.Length;
        if (_receivedBytes >= ConnectionUpdateBytes)
        {
            await SendAsync(Http2FrameType.WindowUpdate, 0, _receivedBytes);
            _receivedBytes = 0;
        }
    }

    /// <summary>The server is part of this process, so its frames are not checked. It sends neither padding nor priorities.</summary>
    private async ValueTask OnFrameAsync(Http2Frame frame, byte[] payload)
    {
        _open.TryGetValue(frame.StreamId, out ForwardedRequest? request);
        switch (frame.Type)
        {
            case Http2FrameType.Headers or Http2FrameType.Continuation:
                OnHeaderFragment(frame, payload, request);
                break;
            case Http2FrameType.ResetStream:
                request?.End((Http2Error)BinaryPrimitives.ReadUInt32BigEndian(payload));
                break;
            case Http2FrameType.WindowUpdate when frame.StreamId == 0 || request is not null:
                _windows.Enlarge(request, BinaryPrimitives.ReadInt32BigEndian(payload));
                break;
            case Http2FrameType.Settings when !frame.Has(Http2Flags.Ack):
                _windows.SetInitial(ClientSettings.ReadInitialWindow(payload));
                await SendAsync(Http2FrameType.Settings, Http2Flags.Ack, 0, default);
                break;
            case Http2FrameType.Ping:
                await SendAsync(Http2FrameType.Ping, Http2Flags.Ack, 0, payload);
                break;
            case Http2FrameType.GoAway:
                await _writeLock.WaitAsync();
                _isEnding = true;
                _writeLock.Release();
                FailRequestsAfter(BinaryPrimitives.ReadInt32BigEndian(payload), Http2Error.RefusedStream);
                _onEnding();
                break;
            default:
                break;
        }
    }

    private void OnHeaderFragment(Http2Frame frame, byte[] fragment, ForwardedRequest? request)
    {
        if (frame.Type == Http2FrameType.Headers)
        {
            _header.Begin(frame.StreamId, frame.Has(Http2Flags.EndStream), fragment);
        }
        else
        {
            _header.Add(fragment);
        }

        if (frame.Has(Http2Flags.EndHeaders))
        {
            List<HeaderField> fields = [];
            _hpack.Decode(_header.Block, fields);
            request?.OnHeader(fields, _header.IsEnd);
        }
    }

    private void FailRequestsAfter(int streamId, Http2Error error)
    {
        foreach (ForwardedRequest request in _open.Values.Where(request => request.Id > streamId))
        {
            request.End(error);
        }
    }
}

/// <summary>The flow-control windows of the fallback server, for the bodies of requests. Thread-safe.</summary>
internal sealed class FallbackWindows
{
    private readonly Lock _gate = new();
    private TaskCompletionSource? _changed;
    private long _connectionWindow = Http2Window.Initial;

    // No data is sent before the server's settings have arrived, since its windows may be smaller than the default.
    private long _initialWindow;

    /// <summary>Waits until both windows are open, and returns how many of the bytes may be sent.</summary>
    public async ValueTask<int> TakeAsync(ForwardedRequest request, int bytes, CancellationToken cancellation)
    {
        while (true)
        {
            cancellation.ThrowIfCancellationRequested();
            Task changed;
            lock (_gate)
            {
                int size = (int)Math.Min(bytes, Math.Min(_connectionWindow, _initialWindow + request.WindowChange));
                if (size > 0)
                {
                    _connectionWindow -= size;
                    request.WindowChange -= size;
                    return size;
                }

                _changed ??= new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
                changed = _changed.Task;
            }

            await changed.WaitAsync(cancellation);
        }
    }

    /// <param name="request">Null for the window of the connection.</param>
    public void Enlarge(ForwardedRequest? request, int bytes)
    {
        lock (_gate)
        {
            if (request is null)
            {
                _connectionWindow += bytes;
            }
            else
            {
                request.WindowChange += bytes;
            }

            WakeNeedsLock();
        }
    }

    /// <param name="bytes">Null for the default of the protocol.</param>
    public void SetInitial(int? bytes)
    {
        lock (_gate)
        {
            _initialWindow = bytes ?? Http2Window.Initial;
            WakeNeedsLock();
        }
    }

    private void WakeNeedsLock()
    {
        _changed?.SetResult();
        _changed = null;
    }
}

internal sealed record DuplexPipe(PipeReader Input, PipeWriter Output) : IDuplexPipe;
