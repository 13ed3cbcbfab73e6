using System.Buffers.Binary;

namespace WebEtcd.Http2;

/// <summary>
/// The sending half of a connection. All threads put frames into one buffer, under a short lock. One loop sends the buffer, so that responses that are ready together
/// leave in one packet. Bytes that do not fit into the client's windows or into the buffer wait with their response.
/// </summary>
/// <param name="maxUnsentBytes">See <see cref="Http2Options.MaxUnsentBytes"/>.</param>
/// <param name="onSent">Called when the last frame of a response is in the buffer.</param>
/// <param name="memory">Counts the bytes that wait, and makes the buffer smaller when many connections hold some.</param>
internal sealed class Http2Output(IFrameSender sender, long maxUnsentBytes, Action<Http2Stream> onSent, IConnectionMemory? memory = null)
    : IThreadPoolWorkItem
{
    // Maximum size of the send buffer. When the buffer is full, further bytes stay in the response's own buffers.
    private const int MaxBufferedBytes = 256 * 1024;

    // Size of the send buffer when the memory for sending is used up.
    private const int MinBufferedBytes = 4096;

    // Unsent bytes are reported in these steps. So usual traffic touches no counter that connections share.
    private const int ReportStepBytes = 16 * 1024;

    // The objects of a stream, and the unused rest of its buffer.
    private const int StreamBytes = 4096;

    // Maximum bytes of control frames in the send buffer. If there are more, the client sends pings or settings without reading the answers.
    private const int MaxBufferedControlBytes = 128 * 1024;

    // Headers may fill the send buffer up to maxUnsentBytes, within these bounds. The upper one is enough for all streams of a client.
    private const int MinOverfullBytes = 4 * MaxBufferedBytes;
    private const int MaxOverfullBytes = 16 * 1024 * 1024;

    /// <summary>
    /// If the buffer has this many bytes, the thread that wrote them sends them, while they are in the processor's cache. Fewer bytes are left to the loop, which sends
    /// several responses at once.
    /// </summary>
    private const int MinBytesSentByWriter = 32 * 1024;

    /// <summary>
    /// After this many sends the loop leaves its thread. Otherwise other responses could keep the buffer filled, and the writer that
    /// started the loop would never continue its own.
    /// </summary>
    private const int MaxSendsByWriter = 4;

    private readonly Lock _gate = new();
    private readonly FrameBuffer _frames = new();
    private readonly FlowControl _flowControl = new();
    private readonly TaskCompletionSource _closed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly long _overfullBytes = Math.Clamp(maxUnsentBytes, MinOverfullBytes, MaxOverfullBytes);
    private int _controlBytes;
    private int _bytesInFlight;
    private bool _isSending;
    private bool _isClosing;
    private bool _isClosed;
    private bool _hasDisabledTable;
    private long _reportedBytes;

    /// <summary>Bytes of responses that still wait after their handler has returned.</summary>
    private long _finishedBytes;

    /// <summary>Completes when all frames have been sent after <see cref="Close"/>, or when the connection is broken.</summary>
    public Task Closed => _closed.Task;

    /// <summary>
    /// Whether the client lets responses without a body pile up. No window limits these.
    /// The frames that are being sent count too, because the loop takes the whole buffer at once.
    /// </summary>
    public bool IsOverfull
    {
        get
        {
            lock (_gate)
            {
                return (long)_frames.Length + _bytesInFlight > _overfullBytes;
            }
        }
    }

    /// <summary>A sixteenth of the free memory, so that connections which hold their buffers leave ever smaller ones to others.</summary>
    private int BufferBytes => memory is null ? MaxBufferedBytes : (int)Math.Clamp(memory.FreeSendBytes / 16, MinBufferedBytes, MaxBufferedBytes);

    /// <summary>Sends a control frame. Returns false if too many control frames already wait, or if the connection is closed.</summary>
    public bool SendControlFrame(Http2FrameType type, byte flags, int streamId, ReadOnlySpan<byte> payload)
    {
        lock (_gate)
        {
            return AddControlFrameNeedsLock(type, flags, streamId, payload);
        }
    }

    /// <summary>Sends a control frame whose payload is one number.</summary>
    public bool SendControlFrame(Http2FrameType type, int streamId, uint number)
    {
        Span<byte> payload = stackalloc byte[sizeof(uint)];
        BinaryPrimitives.WriteUInt32BigEndian(payload, number);
        return SendControlFrame(type, Http2Flags.None, streamId, payload);
    }

    /// <summary>Enlarges the client's window for a request's body, unless the response has ended: no frame may follow a RST_STREAM.</summary>
    public void SendWindowUpdate(Http2Stream stream, int increment)
    {
        Span<byte> payload = stackalloc byte[sizeof(int)];
        BinaryPrimitives.WriteInt32BigEndian(payload, increment);
        lock (_gate)
        {
            if (!stream.IsAborted && !stream.HasSentEnd)
            {
                AddControlFrameNeedsLock(Http2FrameType.WindowUpdate, Http2Flags.None, stream.Id, payload);
            }
        }
    }

    /// <summary>Sends an interim response, such as 100 Continue, before the header of the response.</summary>
    public void SendInterimHeader(Http2Stream stream, byte[] block)
    {
        lock (_gate)
        {
            if (!IsAbortedNeedsLock(stream))
            {
                _frames.AddHeader(stream.Id, WithTableSizeNeedsLock(block), endsStream: false);
                ScheduleNeedsLock();
            }
        }
    }

    /// <summary>Whether the header of a response has been sent, with a status other than success.</summary>
    public bool HasRefused(Http2Stream stream)
    {
        lock (_gate)
        {
            return stream.HasSentHeader && stream.Context.StatusCode >= StatusCodes.Status300MultipleChoices;
        }
    }

    /// <summary>Takes over the bytes that a handler has written. Returns false if the handler must wait until the client enlarges its windows.</summary>
    public bool TryFlush(Http2Stream stream, out bool isAborted)
    {
        bool isAllBuffered;
        bool sendsNow;
        lock (_gate)
        {
            isAborted = IsAbortedNeedsLock(stream);
            if (isAborted)
            {
                return true;
            }

            AddHeaderNeedsLock(stream, hasNoBody: false);
            stream.ResponseBody.MoveTo(stream.Unsent);
            MoveBodyNeedsLock(stream);
            isAllBuffered = stream.Unsent.Length == 0;
            if (!isAllBuffered)
            {
                stream.IsWriterWaiting = true;
                stream.ResponseBody.BeginWait();
            }

            sendsNow = !_isSending && _frames.Length >= MinBytesSentByWriter;
            _isSending |= sendsNow;
            ScheduleNeedsLock();
            ReportNeedsLock();
        }

        if (sendsNow)
        {
            _ = SendAsync();
        }

        return isAllBuffered;
    }

    /// <summary>Cancels a handler's wait for the client's windows. Returns false if the wait has already ended.</summary>
    public bool TryCancelWait(Http2Stream stream)
    {
        lock (_gate)
        {
            bool isWaiting = stream.IsWriterWaiting;
            stream.IsWriterWaiting = false;
            return isWaiting;
        }
    }

    /// <summary>
    /// Completes a response: sends its remaining bytes and its trailer, now or when the client enlarges its windows. It is never dropped
    /// for its size, because its call may have changed something. Memory limits the calls that begin instead.
    /// </summary>
    public void Finish(Http2Stream stream)
    {
        bool isSent = true;
        lock (_gate)
        {
            stream.IsHandlerDone = true;
            if (!IsAbortedNeedsLock(stream))
            {
                stream.ResponseBody.MoveTo(stream.Unsent);
                AddHeaderNeedsLock(stream, hasNoBody: stream.Unsent.Length == 0);
                isSent = MoveBodyNeedsLock(stream);
                stream.FinishedBytes = isSent ? 0 : stream.Unsent.Length + StreamBytes;
                _finishedBytes += stream.FinishedBytes;
                ScheduleNeedsLock();
                ReportNeedsLock();
            }
        }

        if (isSent)
        {
            onSent(stream);
        }
    }

    /// <summary>Discards the unsent part of a response. Its handler gets the result "completed" from its current or next flush.</summary>
    public void Abort(Http2Stream stream)
    {
        lock (_gate)
        {
            AbortNeedsLock(stream);
            ReportNeedsLock();
        }
    }

    /// <summary>Enlarges the connection's window, for a WINDOW_UPDATE frame.</summary>
    /// <exception cref="Http2Exception">The window would be larger than the protocol allows.</exception>
    public void EnlargeConnectionWindow(int bytes)
    {
        lock (_gate)
        {
            _flowControl.EnlargeConnectionWindow(bytes);
            ResumeResponsesNeedsLock();
            ScheduleNeedsLock();
        }
    }

    /// <summary>Enlarges the window of one stream, for a WINDOW_UPDATE frame. Returns false if it would be larger than the protocol allows.</summary>
    public bool TryEnlargeWindow(Http2Stream stream, int bytes)
    {
        lock (_gate)
        {
            bool isAllowed = _flowControl.TryEnlargeWindow(stream, bytes);
            ResumeResponsesNeedsLock();
            ScheduleNeedsLock();
            return isAllowed;
        }
    }

    /// <summary>
    /// Applies a SETTINGS frame and acknowledges it, in one step (RFC 9113, section 6.5.3). The client counts data before the
    /// acknowledgement against the old windows, and data behind it against the new ones.
    /// </summary>
    /// <param name="initialWindow">The client's initial window, which changes the windows of open streams too; null if it stays.</param>
    /// <returns>False if too many control frames already wait, or if the connection is closed.</returns>
    /// <exception cref="Http2Exception">A window would be larger than the protocol allows.</exception>
    public bool ApplySettings(int? initialWindow, Func<IEnumerable<Http2Stream>> getOpenStreams)
    {
        lock (_gate)
        {
            if (initialWindow is { } bytes)
            {
                _flowControl.SetInitialWindow(bytes, getOpenStreams);
            }

            if (!AddControlFrameNeedsLock(Http2FrameType.Settings, Http2Flags.Ack, 0, []))
            {
                return false;
            }

            ResumeResponsesNeedsLock();
            return true;
        }
    }

    /// <summary>Closes the output after all frames in the buffer have been sent.</summary>
    public void Close()
    {
        lock (_gate)
        {
            _isClosing = true;
            if (!_isSending)
            {
                CloseNeedsLock();
            }
        }
    }

    void IThreadPoolWorkItem.Execute() => _ = SendAsync();

    private async Task SendAsync()
    {
        try
        {
            for (long sends = 0; TakeFrames() is { Length: > 0 } frames; sends++)
            {
                if (sends == MaxSendsByWriter)
                {
                    await Task.Yield();
                }

                await sender.SendAsync(frames);
                frames.Free();
            }
        }
#pragma warning disable CA1031 // Sockets throw many types of exceptions.
        catch (Exception)
#pragma warning restore CA1031
        {
            // The connection is broken. The loop that reads from it gets an error too, and ends the calls.
            CloseNow();
        }
    }

    /// <summary>Takes the buffered frames. If the buffer is empty, the send loop ends, and the next frame starts it again.</summary>
    private FrameBatch TakeFrames()
    {
        lock (_gate)
        {
            if (_frames.Length == 0)
            {
                ResumeResponsesNeedsLock();
            }

            FrameBatch frames = _frames.Take();
            _controlBytes = 0;
            _bytesInFlight = frames.Length;
            if (frames.Length > 0)
            {
                ResumeResponsesNeedsLock();
                ReportNeedsLock();
                return frames;
            }

            ReportNeedsLock();
            _isSending = false;
            if (_isClosing)
            {
                CloseNeedsLock();
            }

            return frames;
        }
    }

    private void CloseNow()
    {
        lock (_gate)
        {
            CloseNeedsLock();
        }
    }

    private bool IsAbortedNeedsLock(Http2Stream stream) => _isClosed || stream.IsAborted;

    private void ScheduleNeedsLock()
    {
        if (!_isSending && _frames.Length > 0 && !_isClosed)
        {
            _isSending = true;
            ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
        }
    }

    private bool AddControlFrameNeedsLock(Http2FrameType type, byte flags, int streamId, ReadOnlySpan<byte> payload)
    {
        _controlBytes += Http2Frame.HeaderSize + payload.Length;
        if (_controlBytes > MaxBufferedControlBytes || _isClosed)
        {
            return false;
        }

        payload.CopyTo(_frames.Add(payload.Length, type, flags, streamId));
        ScheduleNeedsLock();
        return true;
    }

    private void AddHeaderNeedsLock(Http2Stream stream, bool hasNoBody)
    {
        if (!stream.HasSentHeader)
        {
            stream.HasSentHeader = true;
            byte[] header = WithTableSizeNeedsLock(stream.Context.EncodeHeader());
            bool endsStream = hasNoBody && (stream.Trailer = stream.Context.EncodeTrailer()) is null;
            _frames.AddHeader(stream.Id, header, endsStream);
            stream.HasSentEnd = endsStream;
        }
    }

    private byte[] WithTableSizeNeedsLock(byte[] block)
    {
        bool isFirst = !_hasDisabledTable;
        _hasDisabledTable = true;
        return isFirst ? [HeaderBlock.DisableDynamicTable, .. block] : block;
    }

    /// <summary>Moves as many bytes of a response into the buffer as fit. Returns true if the whole response is in the buffer, with its trailer.</summary>
    private bool MoveBodyNeedsLock(Http2Stream stream)
    {
        int bufferBytes = BufferBytes;
        while (stream.Unsent.Length > 0)
        {
            long sendableBytes = Math.Min(_flowControl.GetSendableBytes(stream), Math.Min(Http2Frame.MaxPayload, bufferBytes));
            if (sendableBytes <= 0 || _frames.Length >= bufferBytes)
            {
                _flowControl.Enqueue(stream);
                return false;
            }

            int size = (int)Math.Min(sendableBytes, stream.Unsent.Length);
            _frames.AddData(stream.Id, stream.Unsent, size);
            _flowControl.CountSent(stream, size);
            memory?.MarkProgress();
        }

        if (stream.IsWriterWaiting)
        {
            stream.IsWriterWaiting = false;
            stream.ResponseBody.EndWait(isAborted: false);
        }

        if (!stream.IsHandlerDone)
        {
            return false;
        }

        UncountNeedsLock(stream);
        EndStreamNeedsLock(stream);
        return true;
    }

    private void EndStreamNeedsLock(Http2Stream stream)
    {
        if (stream.HasSentEnd)
        {
            return;
        }

        stream.HasSentEnd = true;
        if ((stream.Trailer ?? stream.Context.EncodeTrailer()) is { } trailer)
        {
            _frames.AddHeader(stream.Id, trailer, endsStream: true);
        }
        else
        {
            _frames.Add(0, Http2FrameType.Data, Http2Flags.EndStream, stream.Id);
        }
    }

    private void ResumeResponsesNeedsLock()
    {
        for (int remaining = _flowControl.ReadyCount; remaining > 0 && _flowControl.ReadyCount > 0 && _frames.Length < BufferBytes; remaining--)
        {
            Http2Stream stream = _flowControl.DequeueReady();
            if (!stream.IsAborted && stream.Unsent.Length > 0 && MoveBodyNeedsLock(stream))
            {
                ThreadPool.UnsafeQueueUserWorkItem(static pair => pair.onSent(pair.stream), (onSent, stream), preferLocal: false);
            }
        }
    }

    private void UncountNeedsLock(Http2Stream stream)
    {
        _finishedBytes -= stream.FinishedBytes;
        stream.FinishedBytes = 0;
    }

    private void ReportNeedsLock()
    {
        long bytes = _isClosed ? 0 : (_finishedBytes + _frames.Length + _bytesInFlight) / ReportStepBytes * ReportStepBytes;
        if (bytes != _reportedBytes)
        {
            _reportedBytes = bytes;
            memory?.ReportUnsent(bytes);
        }
    }

    private void AbortNeedsLock(Http2Stream stream)
    {
        stream.IsAborted = true;
        _flowControl.Remove(stream);
        UncountNeedsLock(stream);
        stream.Unsent.Clear();
        if (stream.IsWriterWaiting)
        {
            stream.IsWriterWaiting = false;
            stream.ResponseBody.EndWait(isAborted: true);
        }
    }

    private void CloseNeedsLock()
    {
        _isClosed = true;
        _frames.Clear();
        ReportNeedsLock();
        _closed.TrySetResult();
    }
}
