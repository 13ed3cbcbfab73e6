using System.Buffers;
using System.IO.Pipelines;
using System.Runtime.InteropServices;
using System.Text;
using WebEtcd.Http2;

namespace WebEtcd.Node.ClientPort;

/// <summary>
/// Replaces an invalid <c>:authority</c> header with a placeholder, since the HTTP/2 server would reject the request: Go clients of etcd 3.5.0 send
/// <c>#initially=[http://10.0.0.1:2379]</c>, other clients send several addresses, or the path of a socket. The placeholder has the same length, so the frame
/// stays valid; checks of the host name treat it as a foreign host.
/// </summary>
internal static class AuthorityRepair
{
    private const byte Filler = (byte)'x';
    private const byte HuffmanFlag = 0x80;

    private static readonly SearchValues<char> AddressCharacters = SearchValues.Create("0123456789abcdefABCDEF:.");

    private static readonly SearchValues<char> HostCharacters =
        SearchValues.Create("!$&'()-.0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZ_abcdefghijklmnopqrstuvwxyz~");

    /// <summary>Repairs the headers of one request in place.</summary>
    /// <returns>Whether the header was replaced; null if the block does not contain the text of <c>:authority</c>, or if that text cannot be replaced safely.</returns>
    public static bool? Repair(ReadOnlySequence<byte> block)
    {
        byte[]? contiguousCopy = block.IsSingleSegment ? null : block.ToArray();
        ReadOnlySpan<byte> bytes = contiguousCopy ?? block.FirstSpan;
        if (HeaderBlock.FindAuthority(bytes) is not { } location)
        {
            return null;
        }

        int length = bytes[location.Value].Length;

        // The HTTP/2 server rejects a damaged block.
        string? authority = HeaderBlock.TextOf(bytes, location.FlagOffset, location.Value);
        if (authority is null || IsHost(authority))
        {
            return false;
        }

        // The header table of the server must keep every entry that the client still refers to. A shorter value evicts no entry; a longer value could.
        if (length > authority.Length)
        {
            return null;
        }

        // Safe to write: the buffer belongs to this connection, and its reader has not received these bytes yet.
        Fill(block, location.FlagOffset, 1, (byte)(bytes[location.FlagOffset] & ~HuffmanFlag));
        Fill(block, location.Value.Start.Value, length, Filler);
        return true;
    }

    /// <summary>Whether the HTTP/2 server accepts the value: a name or an address, and an optional port.</summary>
    internal static bool IsHost(string authority)
    {
        if (authority.Length == 0)
        {
            return true;
        }

        int end;
        if (authority[0] == '[')
        {
            end = authority.IndexOf(']', StringComparison.Ordinal) + 1;
            if (end < 5 || authority.AsSpan(1, end - 2).IndexOfAnyExcept(AddressCharacters) >= 0)
            {
                return false;
            }
        }
        else
        {
            end = authority.AsSpan().IndexOfAnyExcept(HostCharacters);
            end = end < 0 ? authority.Length : end;
        }

        return end > 0 && (end == authority.Length || (authority[end] == ':' && authority.AsSpan(end + 1).IndexOfAnyExceptInRange('0', '9') < 0));
    }

    private static void Fill(ReadOnlySequence<byte> block, int offset, int count, byte value)
    {
        foreach (ReadOnlyMemory<byte> part in block.Slice(offset, count))
        {
            MemoryMarshal.AsMemory(part).Span.Fill(value);
        }
    }
}

/// <summary>
/// Passes on the bytes of an HTTP/2 client, and repairs <c>:authority</c> with <see cref="AuthorityRepair"/>. A client sends the same value in all requests, so
/// the checks end with the first valid value.
/// </summary>
internal sealed class FirstHeadersReader(PipeReader inner) : PipeReader
{
    private const int PrefaceBytes = 24;
    private const int FrameHeaderBytes = 9;
    private const int MaxFrameBytes = 16 * 1024;
    private const byte Headers = 1;
    private const byte HasPadding = 0x08;
    private const byte HasPriority = 0x20;
    private const int PriorityBytes = 5;

    private ReadOnlySequence<byte> _buffer;

    // Offset of the first unchecked frame in the next buffer.
    private long _nextFrameOffset = PrefaceBytes;
    private bool _isCheckDone;

    public override async ValueTask<ReadResult> ReadAsync(CancellationToken cancellationToken = default)
    {
        while (true)
        {
            ReadResult read = await inner.ReadAsync(cancellationToken);
            if (_isCheckDone || CheckFrames(read.Buffer) || read.IsCompleted || read.IsCanceled)
            {
                _buffer = read.Buffer;
                return read;
            }

            inner.AdvanceTo(read.Buffer.Start, read.Buffer.End);
        }
    }

    public override bool TryRead(out ReadResult result)
    {
        if (!inner.TryRead(out result))
        {
            return false;
        }

        if (_isCheckDone || CheckFrames(result.Buffer) || result.IsCompleted || result.IsCanceled)
        {
            _buffer = result.Buffer;
            return true;
        }

        inner.AdvanceTo(result.Buffer.Start, result.Buffer.End);
        result = default;
        return false;
    }

    public override void AdvanceTo(SequencePosition consumed) => AdvanceTo(consumed, consumed);

    public override void AdvanceTo(SequencePosition consumed, SequencePosition examined)
    {
        if (!_isCheckDone)
        {
            _nextFrameOffset -= _buffer.Slice(0, consumed).Length;
        }

        _buffer = default;
        inner.AdvanceTo(consumed, examined);
    }

    public override void CancelPendingRead() => inner.CancelPendingRead();

    public override void Complete(Exception? exception = null) => inner.Complete(exception);

    public override ValueTask CompleteAsync(Exception? exception = null) => inner.CompleteAsync(exception);

    /// <summary>Checks the received frames. False if a HEADERS frame is incomplete: the server must not see it yet.</summary>
    private bool CheckFrames(ReadOnlySequence<byte> buffer)
    {
        Span<byte> header = stackalloc byte[FrameHeaderBytes];
        while (!_isCheckDone && _nextFrameOffset + FrameHeaderBytes <= buffer.Length)
        {
            buffer.Slice(_nextFrameOffset, FrameHeaderBytes).CopyTo(header);
            int length = (header[0] << 16) | (header[1] << 8) | header[2];
            if (header[3] == Headers)
            {
                if (length > MaxFrameBytes)
                {
                    _isCheckDone = true; // The server rejects it.
                    return true;
                }

                if (_nextFrameOffset + FrameHeaderBytes + length > buffer.Length)
                {
                    return false;
                }

                _isCheckDone = AuthorityRepair.Repair(HeaderBlockOf(buffer.Slice(_nextFrameOffset + FrameHeaderBytes, length), header[4])) == false;
            }

            _nextFrameOffset += FrameHeaderBytes + length;
        }

        // An incomplete frame header may belong to a HEADERS frame.
        return _isCheckDone || _nextFrameOffset >= buffer.Length;
    }

    private static ReadOnlySequence<byte> HeaderBlockOf(ReadOnlySequence<byte> payload, byte flags)
    {
        long start = 0;
        long padding = 0;
        if ((flags & HasPadding) != 0 && new SequenceReader<byte>(payload).TryPeek(out byte length))
        {
            start = 1;
            padding = length;
        }

        start += (flags & HasPriority) != 0 ? PriorityBytes : 0;
        return start + padding <= payload.Length ? payload.Slice(start, payload.Length - start - padding) : default;
    }
}

/// <summary>Finds headers in an HPACK block (RFC 7541) without decoding the whole block.</summary>
internal static class HeaderBlock
{
    private const string AuthorityName = ":authority";
    private const int AuthorityIndex = 1;
    private const byte HuffmanFlag = 0x80;

    /// <summary>
    /// Finds the value of <c>:authority</c>: the offset of the byte with its Huffman flag, and the range of its text. Null if the block has no such header, or
    /// refers to the header of an earlier request.
    /// </summary>
    public static (int FlagOffset, Range Value)? FindAuthority(ReadOnlySpan<byte> block)
    {
        int offset = 0;
        while (offset < block.Length)
        {
            byte firstByte = block[offset];
            int prefixBits = firstByte switch
            {
                >= 0x80 => 7, // indexed
                >= 0x40 => 6, // literal, added to the table
                >= 0x20 => 5, // table size update
                _ => 4, // literal, not added
            };
            if (!TryReadNumber(block, ref offset, prefixBits, out int index))
            {
                return null;
            }

            if (prefixBits is 7 or 5)
            {
                continue;
            }

            bool isAuthority = index == AuthorityIndex;
            if (index == 0)
            {
                if (!TryReadText(block, ref offset, out int nameFlagOffset, out Range name))
                {
                    return null;
                }

                isAuthority = TextOf(block, nameFlagOffset, name) == AuthorityName;
            }

            if (!TryReadText(block, ref offset, out int flagOffset, out Range value))
            {
                return null;
            }

            if (isAuthority)
            {
                return (flagOffset, value);
            }
        }

        return null;
    }

    /// <summary>Decodes the text of a name or value; null if the text is damaged.</summary>
    public static string? TextOf(ReadOnlySpan<byte> block, int flagOffset, Range value) =>
        (block[flagOffset] & HuffmanFlag) != 0 ? HuffmanCode.TryDecode(block[value]) : Encoding.Latin1.GetString(block[value]);

    private static bool TryReadText(ReadOnlySpan<byte> block, ref int offset, out int flagOffset, out Range value)
    {
        flagOffset = offset;
        value = default;
        if (!TryReadNumber(block, ref offset, 7, out int length) || length > block.Length - offset)
        {
            return false;
        }

        value = offset..(offset + length);
        offset += length;
        return true;
    }

    private static bool TryReadNumber(ReadOnlySpan<byte> block, ref int offset, int prefixBits, out int number)
    {
        number = 0;
        if (offset >= block.Length)
        {
            return false;
        }

        int maxPrefixValue = (1 << prefixBits) - 1;
        number = block[offset++] & maxPrefixValue;
        if (number < maxPrefixValue)
        {
            return true;
        }

        for (int shift = 0; offset < block.Length && shift <= 21; shift += 7)
        {
            byte next = block[offset++];
            number += (next & 0x7f) << shift;
            if (next < 0x80)
            {
                return true;
            }
        }

        return false;
    }
}
