using System.Buffers;
using System.Buffers.Binary;
using System.IO.Pipelines;

namespace WebEtcd.Http2;

/// <summary>
/// The receiving half of a connection: one loop reads frames, checks the rules of the protocol, and passes on requests, data and window updates.
/// </summary>
internal sealed class Http2Input(Http2Connection connection, Http2Output output)
{
    public const int MaxHeaderListBytes = 32 * 1024;

    private const int PrioritySize = 5;
    private const int GoAwaySize = 8;

    private readonly HpackDecoder _hpack = new();
    private readonly HeaderAssembly _header = new();
    private readonly List<HeaderField> _fields = [];
    private readonly RecentStreams _recentStreams = new();
    private int _lastStreamId;
    private bool _hasSettings;

    public static ReadOnlySpan<byte> Preface => "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"u8;

    /// <summary>Identifier of the newest request that has been parsed.</summary>
    public int LastStreamId => Volatile.Read(ref _lastStreamId);

    /// <summary>Reads until one side ends the connection.</summary>
    /// <exception cref="Http2Exception">The client has broken the protocol.</exception>
    public async Task ReadAsync(PipeReader input)
    {
        bool hasPreface = false;
        while (true)
        {
            ReadResult read = await input.ReadAsync();
            connection.OnReceived();
            ReadOnlySequence<byte> buffer = read.Buffer;
            try
            {
                hasPreface = hasPreface || ReadPreface(ref buffer);
                if (hasPreface)
                {
                    HandleFrames(ref buffer);
                }
            }
            finally
            {
                input.AdvanceTo(buffer.Start, buffer.End);
            }

            connection.StartRequests();
            if (read.IsCompleted || connection.IsDrained)
            {
                return;
            }

            if (output.IsOverfull)
            {
                await connection.WaitWhileOverfullAsync();
            }
        }
    }

    private static bool ReadPreface(ref ReadOnlySequence<byte> buffer)
    {
        if (buffer.Length < Preface.Length)
        {
            return false;
        }

        Span<byte> received = stackalloc byte[Preface.Length];
        buffer.Slice(0, Preface.Length).CopyTo(received);
        buffer = buffer.Slice(Preface.Length);
        return received.SequenceEqual(Preface) ? true : throw new Http2Exception(Http2Error.Protocol, "the connection preface is wrong");
    }

    private static ReadOnlySpan<byte> WithoutPadding(Http2Frame frame, ReadOnlySpan<byte> payload)
    {
        if (!frame.Has(Http2Flags.Padded))
        {
            return payload;
        }

        Http2Exception.Require(payload.Length > 0 && payload[0] < payload.Length, "the padding is longer than the frame");
        return payload[1..^payload[0]];
    }

    private void HandleFrames(ref ReadOnlySequence<byte> buffer)
    {
        while (Http2Frame.TryRead(buffer, out Http2Frame frame))
        {
            Http2Exception.Require(frame.Length <= Http2Frame.MaxPayload, "a frame is larger than SETTINGS_MAX_FRAME_SIZE", Http2Error.FrameSize);
            if (buffer.Length < Http2Frame.HeaderSize + frame.Length)
            {
                return;
            }

            ReadOnlySequence<byte> payload = buffer.Slice(Http2Frame.HeaderSize, frame.Length);
            if (payload.IsSingleSegment)
            {
                HandleFrame(frame, payload.FirstSpan);
            }
            else
            {
                HandleSplitFrame(frame, payload);
            }

            buffer = buffer.Slice(payload.End);
        }
    }

    /// <summary>Joins the payload in a pooled buffer, so that an idle connection holds none.</summary>
    private void HandleSplitFrame(in Http2Frame frame, in ReadOnlySequence<byte> payload)
    {
        byte[] joined = Http2Buffers.Pool.Rent(frame.Length);
        payload.CopyTo(joined);
        HandleFrame(frame, joined.AsSpan(0, frame.Length));
        Http2Buffers.Pool.Return(joined);
    }

    private void HandleFrame(in Http2Frame frame, ReadOnlySpan<byte> payload)
    {
        Http2Exception.Require(_hasSettings || frame.Type == Http2FrameType.Settings, "the first frame is not SETTINGS");
        Http2Exception.Require(_header.StreamId == 0 || (frame.Type == Http2FrameType.Continuation && frame.StreamId == _header.StreamId), "a header is interrupted by another frame");
        switch (frame.Type)
        {
            case Http2FrameType.Data:
                HandleData(frame, payload);
                break;
            case Http2FrameType.Headers:
                HandleHeaders(frame, payload);
                break;
            case Http2FrameType.Continuation:
                Http2Exception.Require(_header.StreamId != 0, "a CONTINUATION frame has no header before it");
                _header.Add(payload);
                HandleHeaderIfComplete(frame);
                break;
            case Http2FrameType.ResetStream:
                Http2Exception.Require(payload.Length == sizeof(uint), "a RST_STREAM frame has the wrong size", Http2Error.FrameSize);
                Http2Exception.Require(frame.StreamId != 0 && frame.StreamId <= _lastStreamId, "a RST_STREAM frame names an idle stream");
                _recentStreams.End(frame.StreamId);
                connection.OnReset(frame.StreamId);
                break;
            case Http2FrameType.Settings:
                HandleSettings(frame, payload);
                break;
            case Http2FrameType.PushPromise:
                throw new Http2Exception(Http2Error.Protocol, "a client has sent PUSH_PROMISE");
            case Http2FrameType.Ping:
                HandlePing(frame, payload);
                break;
            case Http2FrameType.WindowUpdate:
                HandleWindowUpdate(frame, payload);
                break;
            case Http2FrameType.Priority:
                Http2Exception.Require(frame.StreamId != 0, "a PRIORITY frame belongs to no stream");
                Http2Exception.Require(payload.Length == PrioritySize, "a PRIORITY frame has the wrong size", Http2Error.FrameSize);
                RequireNoSelfDependency(frame.StreamId, payload);
                break;
            case Http2FrameType.GoAway:
                // Nothing to do: the client closes the connection when its last request is answered.
                Http2Exception.Require(frame.StreamId == 0, "a GOAWAY frame belongs to a stream");
                Http2Exception.Require(payload.Length >= GoAwaySize, "a GOAWAY frame has the wrong size", Http2Error.FrameSize);
                break;
            default:
                // Frames of unknown types must be ignored (RFC 9113, section 5.5).
                break;
        }
    }

    private static void RequireNoSelfDependency(int streamId, ReadOnlySpan<byte> priority) =>
        Http2Exception.Require((BinaryPrimitives.ReadInt32BigEndian(priority) & int.MaxValue) != streamId, "a stream depends on itself");

    private void HandleData(in Http2Frame frame, ReadOnlySpan<byte> payload)
    {
        int id = frame.StreamId;
        Http2Exception.Require(id != 0 && id <= _lastStreamId, "a DATA frame names an idle stream");
        ReadOnlySpan<byte> data = WithoutPadding(frame, payload);
        bool isLate = _recentStreams.StateOf(id) is RecentStreamState.Ended or RecentStreamState.Skipped;
        if (frame.Has(Http2Flags.EndStream))
        {
            _recentStreams.End(id);
        }

        connection.OnData(id, data, payload.Length, frame.Has(Http2Flags.EndStream), isLate);
    }

    private void HandleHeaders(in Http2Frame frame, ReadOnlySpan<byte> payload)
    {
        Http2Exception.Require((frame.StreamId & 1) == 1, "a HEADERS frame names an even stream identifier");
        payload = WithoutPadding(frame, payload);
        if (frame.Has(Http2Flags.Priority))
        {
            Http2Exception.Require(payload.Length >= PrioritySize, "a HEADERS frame has the wrong size", Http2Error.FrameSize);
            RequireNoSelfDependency(frame.StreamId, payload);
            payload = payload[PrioritySize..];
        }

        _header.Begin(frame.StreamId, frame.Has(Http2Flags.EndStream), payload);
        HandleHeaderIfComplete(frame);
    }

    private void HandleHeaderIfComplete(in Http2Frame frame)
    {
        if (!frame.Has(Http2Flags.EndHeaders))
        {
            return;
        }

        // Headers of refused streams are decoded too, because they change the table that later headers refer to.
        _fields.Clear();
        _hpack.Decode(_header.Block, _fields);
        _header.End();
        if (frame.StreamId <= _lastStreamId)
        {
            HandleTrailer(frame.StreamId);
            return;
        }

        // Needs a full fence, because the thread that sends the last GOAWAY first refuses new requests, and then reads this field.
        Interlocked.Exchange(ref _lastStreamId, frame.StreamId);
        _recentStreams.Begin(frame.StreamId);
        if (_header.IsEnd)
        {
            _recentStreams.End(frame.StreamId);
        }

        int bytes = 0;
        foreach (HeaderField field in _fields)
        {
            bytes += field.Size;
        }

        connection.OnRequest(frame.StreamId, _fields, bytes, _header.IsEnd);
    }

    /// <summary>Handles a second header of a stream: the trailer of a request, unless the client breaks the protocol.</summary>
    private void HandleTrailer(int id)
    {
        RecentStreamState state = _recentStreams.StateOf(id);
        if (state is RecentStreamState.Skipped or RecentStreamState.Unknown)
        {
            // A trailer that was under way when the server reset an old stream is ignored.
            Http2Exception.Require(state == RecentStreamState.Unknown && !HeaderRules.HasPseudoFields(_fields), "the identifier of a new stream is not above all earlier ones");
        }
        else if (state == RecentStreamState.Ended)
        {
            Http2Exception.Require(connection.TryReset(id, Http2Error.StreamClosed), "a header comes for a closed stream", Http2Error.StreamClosed);
        }
        else if (_header.IsEnd && HeaderRules.IsTrailer(_fields))
        {
            _recentStreams.End(id);
            connection.OnTrailer(id);
        }
        else
        {
            connection.TryReset(id, Http2Error.Protocol);
        }
    }

    private void HandleSettings(in Http2Frame frame, ReadOnlySpan<byte> payload)
    {
        Http2Exception.Require(frame.StreamId == 0, "a SETTINGS frame belongs to a stream");
        _hasSettings = true;
        if (frame.Has(Http2Flags.Ack))
        {
            Http2Exception.Require(payload.IsEmpty, "a SETTINGS acknowledgement has a payload", Http2Error.FrameSize);
            return;
        }

        RequireAcknowledged(output.ApplySettings(ClientSettings.ReadInitialWindow(payload), connection.GetOpenStreams));
    }

    private void HandlePing(in Http2Frame frame, ReadOnlySpan<byte> payload)
    {
        Http2Exception.Require(frame.StreamId == 0, "a PING frame belongs to a stream");
        Http2Exception.Require(payload.Length == sizeof(long), "a PING frame has the wrong size", Http2Error.FrameSize);
        if (frame.Has(Http2Flags.Ack))
        {
            connection.OnPingAck(payload);
        }
        else
        {
            RequireAcknowledged(output.SendControlFrame(Http2FrameType.Ping, Http2Flags.Ack, 0, payload));
        }
    }

    private void HandleWindowUpdate(in Http2Frame frame, ReadOnlySpan<byte> payload)
    {
        Http2Exception.Require(payload.Length == sizeof(uint), "a WINDOW_UPDATE frame has the wrong size", Http2Error.FrameSize);
        Http2Exception.Require(frame.StreamId <= _lastStreamId, "a WINDOW_UPDATE frame names an idle stream");
        int bytes = BinaryPrimitives.ReadInt32BigEndian(payload) & int.MaxValue;
        Http2Exception.Require(bytes > 0, "a WINDOW_UPDATE frame has an increment of 0");
        if (frame.StreamId == 0)
        {
            output.EnlargeConnectionWindow(bytes);
        }
        else
        {
            connection.OnWindowUpdate(frame.StreamId, bytes);
        }
    }

    private static void RequireAcknowledged(bool isQueued) =>
        Http2Exception.Require(isQueued, "the client does not read the answers to its PING and SETTINGS frames", Http2Error.EnhanceYourCalm);
}

/// <summary>Reads a SETTINGS frame of the client (RFC 9113, section 6.5).</summary>
internal static class ClientSettings
{
    private const int SettingSize = 6;
    private const uint MaxAllowedFrameSize = (1 << 24) - 1;

    /// <summary>Checks all settings and returns the last initial window in the frame, the only setting that the server acts on; null if the frame does not contain it.</summary>
    /// <exception cref="Http2Exception">A value is not allowed.</exception>
    public static int? ReadInitialWindow(ReadOnlySpan<byte> payload)
    {
        Http2Exception.Require(payload.Length % SettingSize == 0, "a SETTINGS frame has the wrong size", Http2Error.FrameSize);
        int? window = null;
        for (; !payload.IsEmpty; payload = payload[SettingSize..])
        {
            uint value = BinaryPrimitives.ReadUInt32BigEndian(payload[sizeof(ushort)..]);
            switch ((Http2Setting)BinaryPrimitives.ReadUInt16BigEndian(payload))
            {
                case Http2Setting.EnablePush:
                    Http2Exception.Require(value <= 1, "SETTINGS_ENABLE_PUSH is neither 0 nor 1");
                    break;
                case Http2Setting.InitialWindowSize:
                    Http2Exception.Require(value <= int.MaxValue, "SETTINGS_INITIAL_WINDOW_SIZE is too large", Http2Error.FlowControl);
                    window = (int)value;
                    break;
                case Http2Setting.MaxFrameSize:
                    Http2Exception.Require(value is >= Http2Frame.MaxPayload and <= MaxAllowedFrameSize, "SETTINGS_MAX_FRAME_SIZE is out of range");
                    break;
                default:
                    // The server ignores the other settings, because it neither compresses headers nor pushes responses.
                    break;
            }
        }

        return window;
    }
}

/// <summary>
/// Records whether the client may still send frames on its newest streams. Distinguishes frames that break the protocol from frames that were under way when the server reset
/// a stream. Only the connection's reader uses it.
/// </summary>
internal sealed class RecentStreams
{
    private const int Capacity = 64;

    /// <summary>Stream identifiers; negative once the client has ended its side.</summary>
    private readonly int[] _streams = new int[Capacity];
    private int _newestId;

    public void Begin(int id)
    {
        _newestId = id;
        _streams[IndexOf(id)] = id;
    }

    /// <summary>Records that the client has ended its side, with END_STREAM or with a reset.</summary>
    public void End(int id)
    {
        if (_streams[IndexOf(id)] == id)
        {
            _streams[IndexOf(id)] = -id;
        }
    }

    /// <summary>Returns the state of a stream. The stream must not be newer than the newest recorded stream.</summary>
    public RecentStreamState StateOf(int id)
    {
        if (id <= _newestId - (2 * Capacity))
        {
            return RecentStreamState.Unknown;
        }

        int entry = _streams[IndexOf(id)];
        return entry == id ? RecentStreamState.Open : entry == -id ? RecentStreamState.Ended : RecentStreamState.Skipped;
    }

    private static int IndexOf(int id) => (id >> 1) % Capacity;
}

/// <summary>Whether the client may still send frames on a stream.</summary>
internal enum RecentStreamState
{
    /// <summary>The stream is too old to be recorded.</summary>
    Unknown,

    /// <summary>The client has not ended its side; the server may have reset the stream.</summary>
    Open,

    /// <summary>The client has ended its side and must send nothing more.</summary>
    Ended,

    /// <summary>The client has skipped this ID. By opening a newer stream, it has closed the skipped stream (RFC 9113, section 5.1.1).</summary>
    Skipped,
}

/// <summary>Joins the header block of a HEADERS frame and its CONTINUATION frames, up to a limit.</summary>
internal sealed class HeaderAssembly
{
    private const int MaxBytes = 64 * 1024;
    private const int MaxFrames = 16;

    private readonly ArrayBufferWriter<byte> _block = new();
    private int _frameCount;

    /// <summary>The stream whose header is incomplete; 0 for none.</summary>
    public int StreamId { get; private set; }

    /// <summary>Whether the header ends the client's side of the stream, so that no body follows.</summary>
    public bool IsEnd { get; private set; }

    public ReadOnlySpan<byte> Block => _block.WrittenSpan;

    public void Begin(int streamId, bool isEnd, ReadOnlySpan<byte> fragment)
    {
        _block.ResetWrittenCount();
        _frameCount = 0;
        StreamId = streamId;
        IsEnd = isEnd;
        Add(fragment);
    }

    /// <exception cref="Http2Exception">The header is too large.</exception>
    public void Add(ReadOnlySpan<byte> fragment)
    {
        if (++_frameCount > MaxFrames || _block.WrittenCount + fragment.Length > MaxBytes)
        {
            throw new Http2Exception(Http2Error.EnhanceYourCalm, "the header of a request is too large");
        }

        _block.Write(fragment);
    }

    public void End() => StreamId = 0;
}

/// <summary>Checks the regular fields of requests (RFC 9113, sections 8.2 and 8.2.2).</summary>
internal static class HeaderRules
{
    private static readonly SearchValues<char> NameCharacters = SearchValues.Create("abcdefghijklmnopqrstuvwxyz0123456789!#$%&'*+-.^_`|~");
    private static readonly SearchValues<char> ForbiddenValueCharacters = SearchValues.Create("\0\r\n");

    public static bool IsAllowed(string name, string value) =>
        name.Length > 0
        && !name.AsSpan().ContainsAnyExcept(NameCharacters)
        && !value.AsSpan().ContainsAny(ForbiddenValueCharacters)
        && name is not ("connection" or "keep-alive" or "proxy-connection" or "transfer-encoding" or "upgrade")
        && (name != "te" || value.Equals("trailers", StringComparison.OrdinalIgnoreCase));

    /// <summary>Whether a header begins a request. Trailers have no pseudo-header fields.</summary>
    public static bool HasPseudoFields(List<HeaderField> fields) => fields.Exists(static field => field.Name.StartsWith(':'));

    /// <summary>Whether all fields are regular fields, as in a trailer.</summary>
    public static bool IsTrailer(List<HeaderField> fields) => fields.TrueForAll(static field => IsAllowed(field.Name, field.Value));
}
