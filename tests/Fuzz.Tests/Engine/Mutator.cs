using System.Text;

namespace WebEtcd.Fuzz.Tests.Engine;

/// <summary>Makes a new input from those that have reached new code.</summary>
/// <param name="words">String literals of the parser.</param>
internal sealed class Mutator(Random random, IReadOnlyList<byte[]> words)
{
    public const int MaxBytes = 6000;

    private static readonly byte[][] Pieces =
    [
        .. """[ ] { } , : " ' ` \ \u \ud83d \x # = & &a * *a <<: ! !!binary | > % %2 / // /* < </ $ $1 ( ) - . 0 -1 1e999 null é 😀"""
            .Split(' ')
            .Concat([" ", "  ", ": ", "- ", "? ", "\n", "\n  ", "\r", "\t", "---\n", "\u0085", "\u00A0", "\u2028", "\uFEFF"])
            .Concat(["2147483648", "9223372036854775807", "18446744073709551616"])
            .Select(Encoding.UTF8.GetBytes),
        [0], [0x7F], [0x80], [0xFF], [0, 0, 0, 0], [0xFF, 0xFF, 0xFF, 0x7F], [0xFF, 0xFF, 0xFF, 0xFF, 0x07],
        [0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0x7F], [0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0x01],
    ];

    public byte[] Next(IReadOnlyList<byte[]> inputs)
    {
        List<byte> bytes = [.. Pick(inputs)];
        for (int changes = 1 << random.Next(4); changes > 0; changes--)
        {
            Change(bytes, Pick(inputs));
        }

        return [.. bytes.Take(MaxBytes)];
    }

    private void Change(List<byte> bytes, byte[] other)
    {
        int at = random.Next(bytes.Count + 1);
        int length = Math.Min(bytes.Count - at, 1 + random.Next(1 << random.Next(6)));
        int from = random.Next(other.Length + 1);
        byte[] piece = Pick(words.Count > 0 && random.Next(2) == 0 ? words : Pieces);
        switch (random.Next(at < bytes.Count ? 12 : 5))
        {
            case 0 or 1: bytes.InsertRange(at, piece); break;
            case 2: bytes.Insert(at, (byte)random.Next(256)); break;
            case 3: bytes.InsertRange(at, other.Skip(from).Take(1 + random.Next(64))); break;
            case 4: Replace(bytes, at, bytes.Count - at, other[from..]); break;
            case 5: bytes[at] ^= (byte)(1 << random.Next(8)); break;
            case 6: bytes[at] = (byte)random.Next(256); break;
            case 7: bytes[at] += (byte)random.Next(-8, 9); break;
            case 8: bytes.RemoveRange(at, length); break;
            case 9: Replace(bytes, at, length, piece); break;
            case 10: Replace(bytes, at, Math.Min(piece.Length, bytes.Count - at), piece); break;
            default: bytes.InsertRange(at, Enumerable.Repeat(bytes.GetRange(at, length), random.Next(8) == 0 ? 120 : 1).SelectMany(part => part)); break;
        }
    }

    private static void Replace(List<byte> bytes, int at, int length, byte[] piece)
    {
        bytes.RemoveRange(at, length);
        bytes.InsertRange(at, piece);
    }

    // Of two, the shorter one runs faster, and a change of it is more likely to matter.
    private byte[] Pick(IReadOnlyList<byte[]> choices)
    {
        (byte[] first, byte[] second) = (choices[random.Next(choices.Count)], choices[random.Next(choices.Count)]);
        return first.Length <= second.Length ? first : second;
    }
}
