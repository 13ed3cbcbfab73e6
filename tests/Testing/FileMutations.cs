using System.Text;

namespace WebEtcd.Testing;

/// <summary>Changes a valid file as typing errors and damage do.</summary>
public static class FileMutations
{
    private static readonly string[] Pieces =
    [
        "[", "]", "{", "}", ",", ":", ": ", "- ", "? ", "\n", "\r", "\t", " ", "\"", "'", "`", "\\", "\\u", "\\ud800", "\\U99999999", "\\x", "#", "=", "&", "&a ",
        "*", "*a", "<<: ", "!", "!!binary ", "!<", "!%f", "|", "|9", ">", "%", "%TAG ", "%YAML 9", "---\n", "...\n", "//", "/*", "null", "1e999", "\0",
        "\u0085", "\uFEFF", "😀",
    ];

    /// <summary>Returns the file with one to four changes. The same seed gives the same result.</summary>
    public static byte[] Of(byte[] file, int seed)
    {
        Random random = new(seed);
        List<byte> bytes = [.. file];
        for (int changes = random.Next(1, 5); changes > 0 && bytes.Count > 0; changes--)
        {
            int at = random.Next(bytes.Count);
            int length = Math.Min(bytes.Count - at, random.Next(1, 12));
            byte[] piece = Encoding.UTF8.GetBytes(Pieces[random.Next(Pieces.Length)]);
            switch (random.Next(12))
            {
                case 0: bytes[at] ^= (byte)(1 << random.Next(8)); break;
                case 1: bytes.RemoveRange(at, bytes.Count - at); break;
                case 2: bytes.RemoveRange(at, length); break;
                case 3: bytes.InsertRange(random.Next(bytes.Count), bytes.GetRange(at, length)); break;
                case 4: bytes.InsertRange(at, Enumerable.Repeat(piece, 150).SelectMany(part => part)); break;
                case 5 or 6: bytes.RemoveAt(at); break;
                default: bytes.InsertRange(at, piece); break;
            }
        }

        return [.. bytes];
    }
}
