namespace WebEtcd.Http2;

/// <summary>
/// One request and its response. The lock of <see cref="Http2Output"/> guards the fields of the response; only the thread that reads the connection uses the other fields. The
/// object is reused for later requests of the connection, unless it was aborted.
/// </summary>
internal sealed class Http2Stream : IThreadPoolWorkItem, IRequestWindow
{
    /// <summary>A window must stay below 2 GiB (RFC 9113, section 6.9.1), also with the initial one and that of <see cref="UploadStop"/>.</summary>
    private const int MaxExpectedBytes = 1 << 30;

    private readonly Http2Connection _connection;
    private int _receiveWindow;

    /// <summary>Bytes that the handler has read and the client has not got back as window. Negative while it has got them in advance.</summary>
    private int _consumedBytes;
    private bool _isRequestComplete;
    private long _bodyBytes;
    private long? _contentLength;

    public Http2Stream(Http2Connection connection, Http2Output output)
    {
        _connection = connection;
        RequestBody = new RequestBody(OnConsumed);
        ResponseBody = new ResponseBody(this, output);
        Context = new StreamContext(this, connection.Features);
    }

    public int Id { get; private set; }

    public RequestBody RequestBody { get; }

    public StreamContext Context { get; }

    /// <summary>Null if the own server handles the request.</summary>
    public ForwardedRequest? Forwarded { get; set; }

    /// <summary>Whether the client has ended its side of the stream.</summary>
    public bool IsRequestComplete { get => Volatile.Read(ref _isRequestComplete); set => Volatile.Write(ref _isRequestComplete, value); }

    public ResponseBody ResponseBody { get; }

    public UnsentBytes Unsent { get; } = new();

    /// <summary>By how many bytes the stream's flow-control window differs from the initial window that the client has set; see <see cref="FlowControl"/>.</summary>
    public long WindowChange { get; set; }

    /// <summary>What <see cref="Http2Output"/> counts for the response, from the return of its handler until it is sent.</summary>
    public long FinishedBytes { get; set; }

    public byte[]? Trailer { get; set; }

    public bool HasSentHeader { get; set; }

    public bool HasSentEnd { get; set; }

    public bool IsHandlerDone { get; set; }

    public bool IsAborted { get; set; }

    public bool IsWriterWaiting { get; set; }

    /// <summary>Whether the response is in the queue of <see cref="FlowControl"/> for responses that can continue.</summary>
    public bool IsReady { get; set; }

    /// <param name="receiveWindow">Number of bytes that the client may send.</param>
    /// <param name="isComplete">Whether the request has no body.</param>
    public void Open(int id, int receiveWindow, bool isComplete)
    {
        Id = id;
        _receiveWindow = receiveWindow;
        _consumedBytes = 0;
        IsRequestComplete = isComplete;
        WindowChange = 0;
        _bodyBytes = 0;
        Trailer = null;
        HasSentHeader = HasSentEnd = IsHandlerDone = false;
        RequestBody.Open(isComplete);
    }

    /// <summary>Counts received bytes against the stream's window. Returns false if the client has exceeded it.</summary>
    public bool TryUseWindow(int bytes) => Interlocked.Add(ref _receiveWindow, -bytes) >= 0;

    /// <summary>Sets the header of the request. Returns false if it is malformed.</summary>
    public bool TrySetHeader(List<HeaderField> header)
    {
        bool isValid = Context.TrySetHeader(header);
        _contentLength = Context.ContentLength;
        return isValid && TryCountBody(0, IsRequestComplete);
    }

    /// <summary>
    /// Counts received bytes of the request's body. Returns false if the body is longer than Content-Length says, or shorter (RFC 9113, section
    /// 8.1.1).
    /// </summary>
    public bool TryCountBody(int bytes, bool endsStream)
    {
        _bodyBytes += bytes;
        return _contentLength is not { } length || (endsStream ? _bodyBytes == length : _bodyBytes <= length);
    }

    public void Reset(Http2Error error) => _connection.Reset(this, error);

    /// <summary>Counts bytes that the handler has read. Returns the increment for a WINDOW_UPDATE frame; 0 while the increment would be too small.</summary>
    public int CountRead(int bytes, int minIncrement)
    {
        // If another thread changes the count meanwhile, that thread sends the increment.
        int increment = Interlocked.Add(ref _consumedBytes, bytes);
        if (increment <= minIncrement || Interlocked.CompareExchange(ref _consumedBytes, 0, increment) != increment)
        {
            return 0;
        }

        Interlocked.Add(ref _receiveWindow, increment);
        return increment;
    }

    /// <summary>
    /// Counts bytes as read in advance, so that the window has its initial size again when the handler has read them. Returns the increment
    /// for a WINDOW_UPDATE frame; 0 if the client may send these bytes already.
    /// </summary>
    public int CountExpected(int bytes, int initialWindow)
    {
        if (bytes <= initialWindow - Volatile.Read(ref _consumedBytes))
        {
            return 0;
        }

        int increment = bytes + Interlocked.Exchange(ref _consumedBytes, -bytes);
        Interlocked.Add(ref _receiveWindow, increment);
        return increment;
    }

    public void Expect(long bytes) => _connection.OnExpected(this, (int)Math.Clamp(bytes, 0, MaxExpectedBytes));

    /// <summary>Frees the buffers when the handler has returned. Returns how many bytes of the request's body the handler has not read.</summary>
    public int ReleaseBuffers()
    {
        int unread = RequestBody.Close();
        Forwarded = null;
        ResponseBody.Reset();
        Context.Reset();
        return unread;
    }

    void IThreadPoolWorkItem.Execute() => _ = _connection.HandleAsync(this);

    private void OnConsumed(int bytes) => _connection.OnConsumed(this, bytes);
}
