using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using Google.Protobuf;
using WebEtcd.Shared.Values;

namespace WebEtcd.Node.Backups.Chains;

/// <summary>The message in a frame; docs/formats/continuous-backup.md describes the file.</summary>
internal enum FrameKind : byte
{
    Header = 1,
    Records = 2,
    Origins = 3,
    TableChange = 4,

    /// <summary>The length of all earlier frames after the header, as u64.</summary>
    End = 5,
}

/// <param name="Message">Valid until the next frame is requested.</param>
internal readonly record struct PieceFrame(FrameKind Kind, ReadOnlyMemory<byte> Message);

/// <summary>A file of a continuous backup has other content than was written, or needs another key.</summary>
internal sealed class DamagedPieceException(string message, Exception? inner = null) : WrongContentException(message, inner);

/// <summary>Encodes frames into one array, which is used again after <see cref="Clear"/>.</summary>
internal sealed class FrameBuffer
{
    /// <summary>Length and checksum, which cover the kind and the message.</summary>
    internal const int PrefixBytes = 8;

    private byte[] _bytes = [];
    private int _frameStart;

    public static ReadOnlySpan<byte> Magic => "WEtcdChg\u0001\0\0\0"u8;

    public int Length { get; private set; }

    public int Capacity => _bytes.Length;

    public ReadOnlyMemory<byte> Written => _bytes.AsMemory(0, Length);

    public void Clear() => Length = 0;

    public void Add(FrameKind kind, IMessage message)
    {
        Begin(kind);
        message.WriteTo(Append(message.CalculateSize()));
        End();
    }

    public void Begin(FrameKind kind)
    {
        _frameStart = Length;
        Append(PrefixBytes + 1)[PrefixBytes] = (byte)kind;
    }

    /// <summary>Adds bytes that the caller must fill.</summary>
    public Span<byte> Append(int count)
    {
        if (_bytes.Length - Length < count)
        {
            Array.Resize(ref _bytes, Math.Max(Length + count, 2 * Length));
        }

        Length += count;
        return _bytes.AsSpan(Length - count, count);
    }

    public void End()
    {
        Span<byte> frame = _bytes.AsSpan(_frameStart..Length);
        BinaryPrimitives.WriteInt32LittleEndian(frame, frame.Length - PrefixBytes);
        BinaryPrimitives.WriteUInt32LittleEndian(frame[sizeof(int)..], Crc32C.Compute(frame[PrefixBytes..]));
    }
}

internal static class PieceFrames
{
    private const int MaxFrameBytes = 512 << 20;

    /// <summary>Returns the content of a file: its header, the frames of the body, and its end.</summary>
    public static async IAsyncEnumerable<ReadOnlyMemory<byte>> EncloseAsync(
        IMessage header, IAsyncEnumerable<ReadOnlyMemory<byte>> body, [EnumeratorCancellation] CancellationToken cancellation = default)
    {
        var buffer = new FrameBuffer();
        FrameBuffer.Magic.CopyTo(buffer.Append(FrameBuffer.Magic.Length));
        buffer.Add(FrameKind.Header, header);
        yield return buffer.Written;

        long bodyBytes = 0;
        await foreach (ReadOnlyMemory<byte> part in body.WithCancellation(cancellation))
        {
            bodyBytes += part.Length;
            yield return part;
        }

        buffer.Clear();
        buffer.Begin(FrameKind.End);
        BinaryPrimitives.WriteInt64LittleEndian(buffer.Append(sizeof(long)), bodyBytes);
        buffer.End();
        yield return buffer.Written;
    }

    /// <summary>Checks the content of a file, and returns its frames, the header first, without the end.</summary>
    /// <exception cref="DamagedPieceException">The content is damaged or incomplete.</exception>
    public static async IAsyncEnumerable<PieceFrame> ReadAsync(
        IAsyncEnumerable<ReadOnlyMemory<byte>> content, string address, [EnumeratorCancellation] CancellationToken cancellation = default)
    {
        await using IAsyncEnumerator<ReadOnlyMemory<byte>> parts = content.GetAsyncEnumerator(cancellation);
        var buffer = new FrameBuffer();
        ReadOnlyMemory<byte> unread = default;
        if (!(await NextAsync(FrameBuffer.Magic.Length)).Span.SequenceEqual(FrameBuffer.Magic))
        {
            throw Damaged("its header is not one that this release can read");
        }

        long bodyBytes = 0;
        for (bool isFirst = true; ; isFirst = false)
        {
            ReadOnlyMemory<byte> prefix = await NextAsync(FrameBuffer.PrefixBytes);
            int length = BinaryPrimitives.ReadInt32LittleEndian(prefix.Span);
            uint checksum = BinaryPrimitives.ReadUInt32LittleEndian(prefix.Span[sizeof(int)..]);
            ReadOnlyMemory<byte> bytes = length is > 0 and <= MaxFrameBytes ? await NextAsync(length) : throw Damaged("a length is wrong");
            var frame = new PieceFrame((FrameKind)bytes.Span[0], bytes[1..]);
            if (Crc32C.Compute(bytes.Span) != checksum || isFirst != (frame.Kind == FrameKind.Header))
            {
                throw Damaged("a checksum does not match");
            }

            if (frame.Kind == FrameKind.End)
            {
                if (frame.Message.Length != sizeof(long) || BinaryPrimitives.ReadInt64LittleEndian(frame.Message.Span) != bodyBytes)
                {
                    throw Damaged("a part is missing");
                }

                yield break;
            }

            bodyBytes += isFirst ? 0 : FrameBuffer.PrefixBytes + length;
            yield return frame;
        }

        // The buffer grows with the bytes that arrive, so a damaged length takes no more memory than the file has.
        async ValueTask<ReadOnlyMemory<byte>> NextAsync(int count)
        {
            buffer.Clear();
            while (buffer.Length < count)
            {
                if (unread.IsEmpty)
                {
                    unread = await parts.MoveNextAsync() ? parts.Current : throw Damaged("it is truncated");
                }

                int taken = Math.Min(unread.Length, count - buffer.Length);
                unread.Span[..taken].CopyTo(buffer.Append(taken));
                unread = unread[taken..];
            }

            return buffer.Written;
        }

        DamagedPieceException Damaged(string cause) => new($"{address} is damaged: {cause}.");
    }
}
