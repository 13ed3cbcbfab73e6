using System.Buffers;
using System.Text;
using WebEtcd.Shared.Values;

namespace WebEtcd.Logic.Files;

/// <summary>
/// The text of an export in UTF-8. Indentation and escapes can make it thirty times as large as its keys, so it is written twice: first only
/// to count its bytes, then into an array of that size.
/// </summary>
internal sealed class ExportText : IBufferWriter<byte>
{
    private const int LeastPieceBytes = 4096;

    private readonly long _mostBytes;
    private byte[] _piece = [];
    private byte[]? _content;
    private long _length;

    private ExportText(long mostBytes) => _mostBytes = Math.Min(mostBytes, Array.MaxLength);

    /// <param name="write">Must write the same text each time.</param>
    /// <exception cref="InvalidDataException">The text has more than <paramref name="mostBytes"/>.</exception>
    public static byte[] Of(Action<ExportText> write, long mostBytes)
    {
        ExportText text = new(mostBytes);
        write(text);
        text._content = new byte[text._length];
        text._length = 0;
        write(text);
        return text._content;
    }

    public void Append(ReadOnlySpan<char> text) =>
        Count(_content is null ? Encoding.UTF8.GetByteCount(text) : Encoding.UTF8.GetBytes(text, _content.AsSpan((int)_length)));

    public Memory<byte> GetMemory(int sizeHint = 0)
    {
        int size = Math.Max(sizeHint, LeastPieceBytes);
        return _piece.Length >= size ? _piece : _piece = new byte[size];
    }

    public Span<byte> GetSpan(int sizeHint = 0) => GetMemory(sizeHint).Span;

    public void Advance(int count)
    {
        if (_content is not null)
        {
            _piece.AsSpan(0, count).CopyTo(_content.AsSpan((int)_length));
        }

        Count(count);
    }

    private void Count(int bytes)
    {
        if ((_length += bytes) > _mostBytes)
        {
            throw new InvalidDataException(
                $"In this format, these keys take more than the {Units.Bytes(_mostBytes)} of memory that are free for an export. "
                + "Choose the zip format, or export folder by folder.");
        }
    }
}
