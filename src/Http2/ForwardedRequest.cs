using System.Buffers;
using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.IO.Pipelines;
using System.Threading.Channels;
using Microsoft.AspNetCore.Http.Features;

namespace WebEtcd.Http2;

/// <summary>
/// A request that the fallback server answers. Its handler copies the body there and the response back, and passes flow control and
/// resets on in both directions. So a client that does not read stops the fallback server after one window.
/// </summary>
[SuppressMessage("Design", "CA1001:Types that own disposable fields should be disposable", Justification = "No timer or wait handle is used.")]
internal sealed class ForwardedRequest(FallbackConnection server, HeaderField[] header, bool hasBody) : IRequestWindow
{
    public static readonly PipeOptions WithoutPauses = new(pauseWriterThreshold: 0, useSynchronizationContext: false);

    // The headers of interim responses, the header of the response, and its trailer.
    private readonly Channel<ResponseHeader> _responseHeaders = Channel.CreateUnbounded<ResponseHeader>();
    private readonly Pipe _responseBody = new(WithoutPauses);
    private readonly TaskCompletionSource<Http2Error> _failed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly CancellationTokenSource _stopSending = new();
    private readonly Lock _windowGate = new();

    /// <summary>Null once the handler has ended, because the client's stream is then reused while the fallback server may still read.</summary>
    private Http2Stream? _clientWindow;
    private volatile bool _isEnded;
    private volatile bool _isAnswered;

    public HeaderField[] Header => header;

    public bool HasBody => hasBody;

    /// <summary>The stream identifier in the connection to the fallback server.</summary>
    public int Id { get; set; }

    /// <summary>By how many bytes the server's window differs from its initial one. Guarded by <see cref="FallbackWindows"/>.</summary>
    public long WindowChange { get; set; }

    public bool HasLargeWindow { get; set; }

    /// <summary>The handler of the client's stream.</summary>
    public async Task HandleAsync(Http2Stream stream, Http2Output output)
    {
        CancellationToken aborted = stream.Context.RequestAborted;
        _clientWindow = stream;
        if (aborted.IsCancellationRequested || !await server.TryOpenAsync(this))
        {
            stream.Reset(Http2Error.RefusedStream);
            return;
        }

        Task<bool> sending = hasBody ? TrySendBodyAsync(stream.RequestBody) : Task.FromResult(true);
        try
        {
            await CopyResponseAsync(stream, output, aborted);
            if (_failed.Task.IsCompleted)
            {
                stream.Reset(await _failed.Task);
            }
        }
        catch (OperationCanceledException) when (aborted.IsCancellationRequested)
        {
            // The client has reset the stream, or has disconnected.
        }
        finally
        {
            server.Remove(this);
            lock (_windowGate)
            {
                _clientWindow = null;
            }

            await _stopSending.CancelAsync();

            // The reset must be the last frame of the stream.
            if (!await sending || !_isAnswered)
            {
                await server.SendAsync(Http2FrameType.ResetStream, Id, (int)Http2Error.Cancel);
            }

            await _responseBody.Reader.CompleteAsync();
        }
    }

    /// <summary>Opens the client's window. That of the fallback server stays small, since its updates cost no round trip.</summary>
    public void Expect(long bytes)
    {
        lock (_windowGate)
        {
            _clientWindow?.Expect(bytes);
        }
    }

    /// <summary>Only the reader of <see cref="FallbackConnection"/> calls this method and the next two.</summary>
    public void OnHeader(List<HeaderField> fields, bool endsStream)
    {
        _responseHeaders.Writer.TryWrite(new ResponseHeader(fields, endsStream));
        if (endsStream)
        {
            End(null);
        }
    }

    public async ValueTask OnDataAsync(ReadOnlySequence<byte> data, bool endsStream)
    {
        if (_isEnded)
        {
            return;
        }

        foreach (ReadOnlyMemory<byte> part in data)
        {
            _responseBody.Writer.Write(part.Span);
        }

        await _responseBody.Writer.FlushAsync();
        if (endsStream)
        {
            End(null);
        }
    }

    /// <param name="error">Null if the response is complete. A reset after that only tells the client to stop sending.</param>
    public void End(Http2Error? error)
    {
        if (_isEnded)
        {
            return;
        }

        _isEnded = true;
        _isAnswered = error is null;
        if (error is { } code)
        {
            _failed.SetResult(code);
        }

        _ = _stopSending.CancelAsync();
        _responseHeaders.Writer.Complete();
        _responseBody.Writer.Complete();
    }

    private static void CopyFields(IEnumerable<HeaderField> fields, IHeaderDictionary target)
    {
        foreach ((string name, string value) in fields)
        {
            target.Append(name, value);
        }
    }

    /// <summary>Returns false if the response or a reset came before the end of the body.</summary>
    private async Task<bool> TrySendBodyAsync(RequestBody body)
    {
        try
        {
            ReadResult read;
            do
            {
                read = await body.ReadAsync(_stopSending.Token);
                foreach (ReadOnlyMemory<byte> part in read.Buffer)
                {
                    await server.SendDataAsync(this, part, _stopSending.Token);
                }

                body.AdvanceTo(read.Buffer.End);
            }
            while (!read.IsCompleted);

            await server.SendAsync(Http2FrameType.Data, Http2Flags.EndStream, Id, default);
            return true;
        }
        catch (Exception error) when (error is OperationCanceledException or IOException)
        {
            return false;
        }
    }

    private async Task CopyResponseAsync(Http2Stream stream, Http2Output output, CancellationToken aborted)
    {
        ChannelReader<ResponseHeader> headers = _responseHeaders.Reader;
        while (await headers.WaitToReadAsync(aborted) && headers.TryRead(out ResponseHeader? response))
        {
            List<HeaderField> fields = response.Fields;
            int status = int.Parse(fields[0].Value, CultureInfo.InvariantCulture);
            if (status < StatusCodes.Status200OK)
            {
                output.SendInterimHeader(stream, HeaderBlock.EncodeFields([.. fields]));
                continue;
            }

            stream.Context.StatusCode = status;
            CopyFields(fields.Skip(1), stream.Context.Http.Response.Headers);
            if (response.EndsStream)
            {
                // Without a flush, the client's header ends the stream too.
                await headers.Completion;
                return;
            }

            await CopyBodyAsync(stream.ResponseBody, aborted);
            if (headers.TryRead(out ResponseHeader? trailer))
            {
                CopyFields(trailer.Fields, ((IHttpResponseTrailersFeature)stream.Context).Trailers);
            }

            return;
        }
    }

    private async Task CopyBodyAsync(ResponseBody client, CancellationToken aborted)
    {
        // The first flush sends the header, even if the body comes much later.
        PipeReader body = _responseBody.Reader;
        bool hasRead = body.TryRead(out ReadResult read);
        while (true)
        {
            int length = (int)read.Buffer.Length;
            if (length > 0)
            {
                read.Buffer.CopyTo(client.GetSpan(length));
                client.Advance(length);
            }

            if (hasRead)
            {
                body.AdvanceTo(read.Buffer.End);
            }

            if (!await TryFlushAsync(client) || read.IsCompleted)
            {
                return;
            }

            if (length > 0)
            {
                bool grows = length == FallbackConnection.SmallWindowBytes && !HasLargeWindow && server.TryTakeLargeWindow(this);
                await server.SendAsync(Http2FrameType.WindowUpdate, Id, grows ? FallbackConnection.LargeWindowBytes : length);
            }

            read = await body.ReadAsync(aborted);
            hasRead = true;
        }
    }

    /// <summary>Waits for the client's windows. Returns false if the client or the fallback server has reset the stream meanwhile.</summary>
    private async ValueTask<bool> TryFlushAsync(ResponseBody client)
    {
        Task<FlushResult> flush = client.FlushAsync(CancellationToken.None).AsTask();
        return (flush.IsCompleted || await Task.WhenAny(flush, _failed.Task) == flush) && !(await flush).IsCompleted;
    }

    private sealed record ResponseHeader(List<HeaderField> Fields, bool EndsStream);
}
