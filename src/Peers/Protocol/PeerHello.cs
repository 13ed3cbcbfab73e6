using System.Buffers.Binary;
using System.Text;
using WebEtcd.Shared.Values;

namespace WebEtcd.Peers.Protocol;

/// <summary>
/// The first frame of a connection: who connects, to which member and for which purpose. Numbers are little-endian. Data after the known fields is ignored, so
/// that later versions can add fields.
/// </summary>
/// <param name="ClusterId">0 for a process that is not a member yet.</param>
/// <param name="From">Member id of the sender; 0 for a process that is not a member yet.</param>
/// <param name="To">Member id of the intended receiver; 0 for any.</param>
/// <param name="Software">Release of the sender.</param>
internal sealed record PeerHello(ushort Version, ChannelKind Channel, ulong ClusterId, ulong From, ulong To, string Software)
{
    private const int FixedBytes = 2 + 1 + 8 + 8 + 8 + 1;
    private const int MaxSoftwareBytes = 64;
    private const int MaxUrlBytes = 512;

    /// <summary>URLs of the sender, for a receiver that has none or older ones. URLs beyond the size limit are omitted.</summary>
    public IReadOnlyList<Uri> Urls { get; init; } = [];

    public DirectoryClaim Directory { get; init; }

    /// <inheritdoc cref="IPeerHandler.Restore"/>
    public string Restore { get; init; } = "";

    /// <summary>Only for raft messages.</summary>
    public PeerOrigin? Origin { get; init; }

    /// <summary>Only for raft messages.</summary>
    public HelloUrls UrlFacts { get; init; } = HelloUrls.None;

    public void Write(FrameBuffer buffer)
    {
        byte[] texts = TextFields.Encode(Restore, Origin?.Text ?? "", UrlFacts.Text);
        byte[] software = Encoding.UTF8.GetBytes(Software);
        int length = Math.Min(software.Length, MaxSoftwareBytes);
        byte[] urls = EncodeUrls();
        Span<byte> body = buffer.Begin(FrameKind.Hello, FixedBytes + length + 2 + urls.Length + DirectoryField.Bytes + texts.Length);
        BinaryPrimitives.WriteUInt16LittleEndian(body, Version);
        body[2] = (byte)Channel;
        BinaryPrimitives.WriteUInt64LittleEndian(body[3..], ClusterId);
        BinaryPrimitives.WriteUInt64LittleEndian(body[11..], From);
        BinaryPrimitives.WriteUInt64LittleEndian(body[19..], To);
        body[27] = (byte)length;
        software.AsSpan(0, length).CopyTo(body[FixedBytes..]);
        BinaryPrimitives.WriteUInt16LittleEndian(body[(FixedBytes + length)..], (ushort)urls.Length);
        urls.CopyTo(body[(FixedBytes + length + 2)..]);
        DirectoryField.Write(body[^(DirectoryField.Bytes + texts.Length)..], Directory);
        texts.CopyTo(body[^texts.Length..]);
        buffer.End();
    }

    /// <exception cref="PeerProtocolException">The frame is not a hello.</exception>
    public static PeerHello Read(Frame frame)
    {
        ReadOnlySpan<byte> body = frame.Body.Span;
        if (frame.Kind != FrameKind.Hello || body.Length < FixedBytes || body.Length < FixedBytes + body[27])
        {
            throw new PeerProtocolException("the first frame is not a hello");
        }

        return new PeerHello(
            BinaryPrimitives.ReadUInt16LittleEndian(body),
            (ChannelKind)body[2],
            BinaryPrimitives.ReadUInt64LittleEndian(body[3..]),
            BinaryPrimitives.ReadUInt64LittleEndian(body[11..]),
            BinaryPrimitives.ReadUInt64LittleEndian(body[19..]),
            Encoding.UTF8.GetString(body.Slice(FixedBytes, body[27])))
        {
            Urls = ReadUrls(body[(FixedBytes + body[27])..], out ReadOnlySpan<byte> remainingData),
            Directory = DirectoryField.Read(remainingData),
            Restore = TextFields.ReadAfterDirectory(remainingData, number: 0),
            Origin = PeerOrigin.Parse(TextFields.ReadAfterDirectory(remainingData, number: 1)),
            UrlFacts = HelloUrls.Parse(TextFields.ReadAfterDirectory(remainingData, number: 2)),
        };
    }

    private static List<Uri> ReadUrls(ReadOnlySpan<byte> data, out ReadOnlySpan<byte> remainingData)
    {
        remainingData = default;
        if (data.Length < 2 || data.Length - 2 < BinaryPrimitives.ReadUInt16LittleEndian(data))
        {
            return [];
        }

        ReadOnlySpan<byte> bytes = data.Slice(2, BinaryPrimitives.ReadUInt16LittleEndian(data));
        remainingData = data[(2 + bytes.Length)..];
        var urls = new List<Uri>();
        foreach (string text in Encoding.UTF8.GetString(bytes).Split('\n', StringSplitOptions.RemoveEmptyEntries))
        {
            if (Uri.TryCreate(text, UriKind.Absolute, out Uri? url) && (url.Scheme == Uri.UriSchemeHttp || url.Scheme == Uri.UriSchemeHttps))
            {
                urls.Add(url);
            }
        }

        return urls;
    }

    private byte[] EncodeUrls()
    {
        var text = new StringBuilder();
        foreach (Uri url in Urls)
        {
            string urlText = UrlText.Of(url);
            if (text.Length + urlText.Length < MaxUrlBytes)
            {
                text.Append(urlText).Append('\n');
            }
        }

        return Encoding.UTF8.GetBytes(text.ToString());
    }
}

/// <summary>A member's answer to a hello. It has the ids and version of that member, so that the other side can log why it was rejected.</summary>
internal sealed record HelloAnswer(HelloCode Code, ushort Version, ulong ClusterId, ulong MemberId, string Software)
{
    private const int FixedBytes = 1 + 2 + 8 + 8 + 1;
    private const int MaxSoftwareBytes = 64;

    public DirectoryClaim Directory { get; init; }

    /// <inheritdoc cref="IPeerHandler.Restore"/>
    public string Restore { get; init; } = "";

    /// <inheritdoc cref="IPeerHandler.DescribeCopy"/>
    public string Copy { get; init; } = "";

    public void Write(FrameBuffer buffer)
    {
        byte[] texts = TextFields.Encode(Restore, Copy);
        byte[] software = Encoding.UTF8.GetBytes(Software);
        int length = Math.Min(software.Length, MaxSoftwareBytes);
        Span<byte> body = buffer.Begin(FrameKind.HelloAnswer, FixedBytes + length + DirectoryField.Bytes + texts.Length);
        body[0] = (byte)Code;
        BinaryPrimitives.WriteUInt16LittleEndian(body[1..], Version);
        BinaryPrimitives.WriteUInt64LittleEndian(body[3..], ClusterId);
        BinaryPrimitives.WriteUInt64LittleEndian(body[11..], MemberId);
        body[19] = (byte)length;
        software.AsSpan(0, length).CopyTo(body[FixedBytes..]);
        DirectoryField.Write(body[(FixedBytes + length)..], Directory);
        texts.CopyTo(body[^texts.Length..]);
        buffer.End();
    }

    /// <exception cref="PeerProtocolException">The frame is not an answer to a hello.</exception>
    public static HelloAnswer Read(Frame frame)
    {
        ReadOnlySpan<byte> body = frame.Body.Span;
        if (frame.Kind != FrameKind.HelloAnswer || body.Length < FixedBytes || body.Length < FixedBytes + body[19])
        {
            throw new PeerProtocolException("malformed answer to the hello");
        }

        return new HelloAnswer(
            (HelloCode)body[0],
            BinaryPrimitives.ReadUInt16LittleEndian(body[1..]),
            BinaryPrimitives.ReadUInt64LittleEndian(body[3..]),
            BinaryPrimitives.ReadUInt64LittleEndian(body[11..]),
            Encoding.UTF8.GetString(body.Slice(FixedBytes, body[19])))
        {
            Directory = DirectoryField.Read(body[(FixedBytes + body[19])..]),
            Restore = TextFields.ReadAfterDirectory(body[(FixedBytes + body[19])..], number: 0),
            Copy = TextFields.ReadAfterDirectory(body[(FixedBytes + body[19])..], number: 1),
        };
    }
}

/// <summary>Result of a hello. The numbers are part of the protocol between members.</summary>
internal enum HelloCode : byte
{
    Ok = 0,

    /// <summary>The members belong to different clusters.</summary>
    ClusterIdMismatch = 1,

    /// <summary>Another member listens at this address.</summary>
    NotThisMember = 2,

    /// <summary>The connecting member was removed from the cluster.</summary>
    Removed = 3,

    /// <summary>This member does not support the protocol version.</summary>
    UnknownVersion = 4,

    /// <summary>The connecting member had another data directory before: it has lost its data, or belongs to another founding.</summary>
    OtherDirectory = 5,

    /// <summary>This member has removed the connecting one with --force-new-cluster. That one does not stop, since it may still have a quorum.</summary>
    ForcedOut = 6,

    /// <summary>The connecting member runs a release before <see cref="MemberReleases.Oldest"/>.</summary>
    ReleaseTooOld = 7,
}

/// <summary>Purpose of a connection between members.</summary>
internal enum ChannelKind : byte
{
    /// <summary>Raft messages from the side that connects.</summary>
    Raft = 1,

    /// <summary>Concurrent calls from the side that connects.</summary>
    Call = 2,

    /// <summary>One snapshot from the side that connects.</summary>
    Snapshot = 3,
}

/// <summary>
/// The data directory in a hello and its answer: the directory's id (u64), and 1 if the directory is new (u8).
/// </summary>
internal static class DirectoryField
{
    public const int Bytes = sizeof(ulong) + 1;

    public static void Write(Span<byte> target, DirectoryClaim directory)
    {
        BinaryPrimitives.WriteUInt64LittleEndian(target, directory.Id);
        target[sizeof(ulong)] = directory.IsNew ? (byte)1 : (byte)0;
    }

    public static DirectoryClaim Read(ReadOnlySpan<byte> data) =>
        data.Length < Bytes ? default : new DirectoryClaim(BinaryPrimitives.ReadUInt64LittleEndian(data), data[sizeof(ulong)] != 0);
}

/// <summary>
/// The texts that follow the directory, each after its length (u8). Empty texts at the end are left out. A reader ignores those that it does not know.
/// </summary>
internal static class TextFields
{
    public static byte[] Encode(params string[] texts)
    {
        List<byte> fields = [];
        foreach (string text in texts.Take(Array.FindLastIndex(texts, static text => text.Length > 0) + 1))
        {
            byte[] bytes = Encoding.UTF8.GetBytes(text);
            int length = Math.Min(bytes.Length, byte.MaxValue);
            fields.Add((byte)length);
            fields.AddRange(bytes.AsSpan(0, length));
        }

        return [.. fields];
    }

    /// <summary>The text goes into logs, so control characters are dropped.</summary>
    public static string ReadAfterDirectory(ReadOnlySpan<byte> data, int number)
    {
        ReadOnlySpan<byte> field = data[Math.Min(data.Length, DirectoryField.Bytes)..];
        for (int skipped = 0; skipped < number && !field.IsEmpty; skipped++)
        {
            field = field[Math.Min(field.Length, 1 + field[0])..];
        }

        return field.IsEmpty || field.Length <= field[0]
            ? ""
            : string.Concat(Encoding.UTF8.GetString(field.Slice(1, field[0])).Where(static letter => !char.IsControl(letter)));
    }
}

/// <summary>Constants of the protocol between members.</summary>
internal static class PeerProtocol
{
    /// <summary>Members require the same number, so raising it would prevent a rolling upgrade.</summary>
    public const ushort Version = 1;

    /// <summary>Largest frame of the handshake in bytes.</summary>
    public const int MaxHelloBytes = 1024;

    /// <summary>The first bytes of every connection.</summary>
    public static ReadOnlySpan<byte> Magic => "WEBETCD\0"u8;
}
