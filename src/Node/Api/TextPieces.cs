using System.Buffers;
using System.Buffers.Text;
using System.Text.Encodings.Web;

namespace WebEtcd.Node.Api;

/// <summary>Encodes a long JSON text piece by piece, so that it is never in memory as a whole. Not thread-safe.</summary>
/// <param name="parts">A part must stay unchanged only until the next one is asked for.</param>
internal sealed class TextPieces(IEnumerable<TextPart> parts) : IDisposable
{
    /// <summary>The longest encoding that cannot be split: a character as two escaped surrogates.</summary>
    private const int MaxUnitBytes = 12;

    private readonly IEnumerator<TextPart> _parts = parts.GetEnumerator();
    private TextPart _rest;

    /// <summary>Writes at most <paramref name="maxBytes"/>. Returns how many it has written; 0 at the end of the text.</summary>
    public int WriteNext(IBufferWriter<byte> output, int maxBytes)
    {
        int bytes = 0;
        while (maxBytes - bytes >= MaxUnitBytes && FindRest())
        {
            Span<byte> buffer = output.GetSpan(MaxUnitBytes);
            int written = EncodeRest(buffer[..Math.Min(buffer.Length, maxBytes - bytes)]);
            output.Advance(written);
            bytes += written;
        }

        return bytes;
    }

    public void Dispose() => _parts.Dispose();

    private bool FindRest()
    {
        while (_rest.Bytes.IsEmpty && _parts.MoveNext())
        {
            _rest = _parts.Current;
        }

        return !_rest.Bytes.IsEmpty;
    }

    private int EncodeRest(Span<byte> buffer)
    {
        ReadOnlySpan<byte> source = _rest.Bytes.Span;
        int read, written;
        switch (_rest.Encoding)
        {
            case PartEncoding.Base64:
                Base64.EncodeToUtf8(source, buffer, out read, out written);
                break;
            case PartEncoding.Escaped:
                JavaScriptEncoder.UnsafeRelaxedJsonEscaping.EncodeUtf8(source, buffer, out read, out written);
                break;
            default:
                read = written = Math.Min(source.Length, buffer.Length);
                source[..read].CopyTo(buffer);
                break;
        }

        _rest = _rest with { Bytes = _rest.Bytes[read..] };
        return written;
    }
}

/// <summary>Bytes of a JSON text, and how they must still be encoded.</summary>
internal readonly record struct TextPart(ReadOnlyMemory<byte> Bytes, PartEncoding Encoding = PartEncoding.None);

internal enum PartEncoding
{
    None,
    Base64,

    /// <summary>UTF-8 within a string, escaped as in all responses of the REST API.</summary>
    Escaped,
}
