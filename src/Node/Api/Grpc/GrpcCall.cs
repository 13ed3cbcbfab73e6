using System.Diagnostics;
using System.Globalization;
using System.IO.Pipelines;
using Google.Protobuf;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core.Features;
using WebEtcd.Http2;
using WebEtcd.Node.Api.Counting;
using WebEtcd.Node.Clients;
using WebEtcd.Node.Memory;
using WebEtcd.Node.Services;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;

namespace WebEtcd.Node.Api.Grpc;

/// <summary>
/// One call in progress. It is canceled when the client disconnects, its deadline passes or, for a long call, the server stops.
/// </summary>
internal sealed class GrpcCall : IDisposable
{
    public const string DetailTrailer = "webetcd-detail";

    /// <summary>How long a member that stops waits for a client to read the last messages of a stream.</summary>
    private static readonly TimeSpan LastMessagesTimeout = TimeSpan.FromSeconds(1);

    private static readonly string[] CodeTexts =
        [.. Enum.GetValues<StatusCode>().Select(code => ((int)code).ToString(CultureInfo.InvariantCulture))];

    private readonly HttpContext _http;
    private readonly GrpcMethod _method;
    private readonly FrameReader _reader;
    private readonly FrameWriter _writer;
    private readonly CancellationToken _stopping;
    private readonly TimeSpan? _timeout;
    private readonly ClientConnection? _connection;
    private readonly CancellationTokenSource? _callEnd;
    private readonly CancellationTokenRegistration _onAborted;
    private readonly CancellationTokenRegistration _onStopping;
    private readonly long _startedAt = Stopwatch.GetTimestamp();
    private bool _isMessageOpen;

    /// <param name="timeout">The client's timeout; null for none.</param>
    public GrpcCall(HttpContext http, GrpcMethod method, TimeSpan? timeout, GrpcApiOptions options, CancellationToken stopping)
    {
        _http = http;
        _method = method;
        IHeaderDictionary headers = http.Request.Headers;
        string? encoding = headers.GrpcEncoding;
        bool isCompressed = encoding == GzipMessages.Name && AcceptsGzip(headers.GrpcAcceptEncoding);
        IsCompressed = isCompressed;
        Memory = options.Memory;
        _writer = new FrameWriter(http.Response.BodyWriter, isCompressed);

        // Streams may be silent for hours. Kestrel's minimum data rate would close the whole connection.
        if (http.Features.Get<IHttpMinRequestBodyDataRateFeature>() is { } rate)
        {
            rate.MinDataRate = null;
        }

        CancellationToken cancellation = http.RequestAborted;
        bool isLong = method.EndsAtStop;
        if (timeout is not null || isLong)
        {
            _callEnd = new CancellationTokenSource();
            _onAborted = cancellation.UnsafeRegister(static state => ((CancellationTokenSource)state!).Cancel(), _callEnd);
            cancellation = _callEnd.Token;
            if (timeout is { } wait)
            {
                _timeout = wait;
                _callEnd.CancelAfter(wait);
            }

            if (isLong)
            {
                _stopping = stopping;
                _onStopping = stopping.UnsafeRegister(static state => ((GrpcCall)state!).EndForStop(), this);
            }
        }

        IClientPeerFeature? peer = http.Features.Get<IClientPeerFeature>();
        _connection = peer as ClientConnection;
        string? certificateUser = options.CertificatesNameUsers ? ClientCertificateUser.Of(http, _connection) : null;
        Context = new CallContext
        {
            Token = BearerToken.Parse(headers["token"].FirstOrDefault() ?? headers.Authorization.FirstOrDefault()),
            RequireLeader = headers["hasleader"] == "true",
            IsReplication = headers.ContainsKey(StandbyGuard.ReplicationHeader),
            CertificateUser = certificateUser,
            Peer = peer?.Peer ?? $"{http.Connection.RemoteIpAddress}:{http.Connection.RemotePort}",
            Origin = NoteHeader.AddFromGrpc(_connection?.OriginOf(ChangeSource.Grpc, headers, certificateUser), headers),
            Cancellation = cancellation,
        };

        _connection?.BeginCall(Context.Token, Context.CertificateUser, headers);
        _reader = new FrameReader(
            http.Request.BodyReader, options.MaxReceiveMessageBytes, encoding, options.Memory.Requests, Context.Peer, RequestWindow.Of(http))
        {
            Counter = new RequestCounter(options.Memory.Objects, options.MaxTxnOps),
        };
        HttpResponse response = http.Response;
        response.ContentType = http.Request.ContentType;
        if (isCompressed)
        {
            response.Headers.GrpcEncoding = GzipMessages.Name;
        }

        options.AddHeaders?.Invoke(response.Headers);
    }

    public CallContext Context { get; }

    public bool IsCompressed { get; }

    public ClientMemory Memory { get; }

    /// <summary>Counts the responses that wait for their client.</summary>
    public ClientBuffers Buffers => Memory.Responses;

    /// <summary>Path of the method, for logs.</summary>
    public string Path => _method.Path;

    public TimeSpan Elapsed => Stopwatch.GetElapsedTime(_startedAt);

    /// <summary>Whether the client has disconnected or canceled the call.</summary>
    public bool IsClientGone => _http.RequestAborted.IsCancellationRequested;

    /// <summary>Whether the call was ended because the server stops.</summary>
    public bool IsServerStopping => _stopping.IsCancellationRequested;

    /// <summary>Whether the client's deadline has passed.</summary>
    public bool IsDeadlinePassed => _callEnd is { IsCancellationRequested: true } && !IsClientGone && !IsServerStopping;

    /// <summary>Whether a response that usually passes must be counted, because too many wait on its connection already.</summary>
    public bool MustCount(int responseBytes) =>
        responseBytes > ClientMemory.SmallBytes && _http.Features.Get<IConnectionMemory>() is { IsBackedUp: true };

    /// <summary>Reads the request of a unary call.</summary>
    public async ValueTask<T> ReadSingleAsync<T>(MessageParser<T> parser)
        where T : class, IMessage<T>
    {
        T message = await _reader.ReadSingleAsync(parser, Context.Cancellation);
        Context.IsRequestCounted = _reader.IsCounted;
        _method.Statistics.OnReceived(_reader.LastMessageBytes);
        return message;
    }

    /// <summary>
    /// Reads the next message of a stream. Returns null after the last message, and if <see cref="IsClientGone"/> between two messages: most
    /// streams end in that way, and an exception would cost more than all their work.
    /// </summary>
    public async ValueTask<T?> ReadAsync<T>(MessageParser<T> parser, CancellationToken cancellation)
        where T : class, IMessage<T>
    {
        _reader.Release();
        if (_http.Request.BodyReader is RequestBody body)
        {
            await body.WaitAsync(cancellation);
        }

        T? message = IsClientGone ? null : await _reader.ReadAsync(parser, cancellation);
        if (message is not null)
        {
            _method.Statistics.OnReceived(_reader.LastMessageBytes);
        }

        return message;
    }

    /// <summary>Appends a response; see <see cref="FrameWriter.Write{T}"/>.</summary>
    public int Write<T>(T message)
        where T : class, IMessage<T>
    {
        int bytes = _writer.Write(message);
        _method.Statistics.OnSent(bytes);
        return bytes;
    }

    /// <inheritdoc cref="FrameWriter.WriteEvents"/>
    public int WriteEvents(WatchResponse response)
    {
        int bytes = _writer.WriteEvents(response);
        _method.Statistics.OnSent(bytes);
        return bytes;
    }

    /// <inheritdoc cref="FrameWriter.WriteCompressed"/>
    public void WriteCompressed(ReadOnlySpan<byte> message) => _method.Statistics.OnSent(_writer.WriteCompressed(message));

    /// <summary>Writes the only response of the call. A large response is counted until the client has read it.</summary>
    /// <param name="handler">Has made the response; see <see cref="WholeResponses.AdmitAsync"/>.</param>
    public ValueTask RespondAsync<TRequest, TResponse>(Func<TRequest, CallContext, ValueTask<TResponse>> handler, TRequest request, TResponse response)
        where TResponse : class, IMessage<TResponse>
    {
        int size = response.CalculateSize();
        if (size > Buffers.UncountedBytes || MustCount(size))
        {
            return AdmitAndSend(handler, request, response, (long)size * WholeResponses.CopiesAsProtobuf);
        }

        // Do not flush: headers, message and trailers are sent together at the end of the call.
        Write(response);
        return ValueTask.CompletedTask;
    }

    /// <summary>Sends a message whose memory was taken from <see cref="Buffers"/>, and releases that.</summary>
    /// <param name="resetCode">Ends the stream if its client stalls while other responses wait.</param>
    public async ValueTask SendAsync<T>(T message, long takenBytes, Http2Error resetCode, CancellationToken cancellation)
        where T : class, IMessage<T>
    {
        try
        {
            Write(message);
            ValueTask flush = FlushAsync(cancellation);
            using StallWatch? watch = flush.IsCompleted ? null : WatchStall(resetCode);
            await flush;
        }
        finally
        {
            Buffers.Share.Release(takenBytes);
        }
    }

    /// <summary>Ends the stream at once, and frees the bytes that the client has not read.</summary>
    public void Reset(Http2Error code) => _http.Features.Get<IHttpResetFeature>()?.Reset((int)code);

    /// <summary>Begins a message that the caller writes; see <see cref="FrameWriter.BeginMessage"/>. Call <see cref="EndMessage"/> after its last byte.</summary>
    public PipeWriter BeginMessage(int size)
    {
        _method.Statistics.OnSent(FrameHeader.Size + size);
        _isMessageOpen = true;
        return _writer.BeginMessage(size);
    }

    public void EndMessage() => _isMessageOpen = false;

    /// <summary>Sends the appended messages; waits while the client does not read.</summary>
    public ValueTask FlushAsync(CancellationToken cancellation)
    {
        ValueTask<FlushResult> flush = _writer.FlushAsync(cancellation);
        if (!flush.IsCompletedSuccessfully)
        {
            return AwaitFlushAsync(flush);
        }

        ThrowIfClosed(flush.Result);
        return ValueTask.CompletedTask;
    }

    /// <summary>
    /// Resets a stream that the stop has ended, if its client does not read. The status would wait behind the unread messages, and hold up
    /// the stop. Clients report the reset as "unavailable" too.
    /// </summary>
    public async ValueTask ResetIfStalledAsync()
    {
        if (_isMessageOpen || _http.Response.BodyWriter is not ResponseBody { UnsentLength: > 0 })
        {
            return;
        }

        using var timeout = new CancellationTokenSource(LastMessagesTimeout);
        try
        {
            await FlushAsync(timeout.Token);
        }
        catch (OperationCanceledException)
        {
            Reset(Http2Error.RefusedStream);
        }
    }

    /// <summary>Sends the status: in the trailers, or in the headers if no message was written.</summary>
    /// <param name="failure">The error of the call; null if it succeeded.</param>
    public void Finish(EtcdError? failure)
    {
        StatusCode code = failure?.Code ?? StatusCode.Ok;
        _method.Statistics.OnFinished(code, _startedAt);
        if (_isMessageOpen && _http.Features.Get<IHttpResetFeature>() is { } stream)
        {
            // The message is incomplete. Clients would report trailers as an internal error, but they derive a status from the error code of a reset.
            stream.Reset((int)GrpcFailure.ResetCodeOf(code));
            return;
        }

        if (_method is { Kind: GrpcMethodKind.Unary, IsLasting: true } && IsServerStopping && failure == EtcdErrors.Stopped)
        {
            // A wait for a lock or an election has left its queue, so the call has had no effect. After this code, Go's gRPC library
            // sends it to another member by itself. It would report any status to the program.
            Reset(Http2Error.RefusedStream);
            return;
        }

        IHeaderDictionary target = !_http.Response.HasStarted && _writer.Count == 0
            ? _http.Response.Headers
            : _http.Features.GetRequiredFeature<IHttpResponseTrailersFeature>().Trailers;
        target.GrpcStatus = CodeTexts[(int)code];
        if (failure is not null)
        {
            target.GrpcMessage = GrpcStatusText.Encode(failure.Message);
        }

        if (failure?.Detail is { } detail)
        {
            target[DetailTrailer] = GrpcStatusText.Encode(detail);
        }
    }

    public void Dispose()
    {
        _reader.Release();
        _onAborted.Dispose();
        _onStopping.Dispose();
        _callEnd?.Dispose();
        _connection?.EndCall();
    }

    private void EndForStop() => LongCalls.End(_callEnd!, Elapsed, _timeout);

    /// <summary>Not async, so that nothing keeps the response during a wait for memory.</summary>
    private ValueTask AdmitAndSend<TRequest, TResponse>(
        Func<TRequest, CallContext, ValueTask<TResponse>> handler, TRequest request, TResponse response, long bytes)
        where TResponse : class, IMessage<TResponse>
    {
        bool isRead = WholeResponses.IsRead(request);
        return SendAdmittedAsync(Buffers.AdmitAsync(response, bytes, isRead ? () => handler(request, Context) : null, Context.Cancellation));

        // Clients report the first code as "resource exhausted", which means "no effect".
        async ValueTask SendAdmittedAsync(ValueTask<TResponse> admission) =>
            await SendAsync(await admission, bytes, isRead ? Http2Error.EnhanceYourCalm : Http2Error.Internal, Context.Cancellation);
    }

    private StallWatch WatchStall(Http2Error resetCode)
    {
        var body = _http.Response.BodyWriter as ResponseBody;
        return Buffers.Watch(() => Reset(resetCode), findPosition: () => body?.UnsentLength ?? 0);
    }

    private static async ValueTask AwaitFlushAsync(ValueTask<FlushResult> flush) => ThrowIfClosed(await flush);

    /// <summary>Ends the stream of a client that no longer reads.</summary>
    private static void ThrowIfClosed(FlushResult flush)
    {
        if (flush.IsCompleted)
        {
            throw new OperationCanceledException("the client has closed the stream");
        }
    }

    private static bool AcceptsGzip(string? accepted) =>
        accepted is not null && accepted.Split(',', StringSplitOptions.TrimEntries).Contains(GzipMessages.Name);
}
