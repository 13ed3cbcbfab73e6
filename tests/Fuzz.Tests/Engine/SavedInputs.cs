using System.Text;
using System.Web;
using WebEtcd.Testing;

namespace WebEtcd.Fuzz.Tests.Engine;

/// <summary>The minimized inputs of a target, one in each line of its file. Bytes other than printable ASCII are percent-encoded.</summary>
internal static class SavedInputs
{
    public static string Folder => Path.Combine(SolutionFolder.Path, "tests", "Fuzz.Tests", "Inputs");

    public static string PathOf(string folder, Target target) => Path.Combine(folder, target.Name + ".txt");

    public static IEnumerable<byte[]> Read(string path) => File.Exists(path) ? File.ReadLines(path).Select(Parse) : [];

    public static void Write(string path, IEnumerable<byte[]> inputs) =>
        File.WriteAllText(path, string.Concat(inputs.Select(Format).Order(StringComparer.Ordinal).Select(line => line + "\n")));

    // The decoder reads a plus as a space, and editors remove a space at the end of a line.
    public static string Format(byte[] input) => string.Concat(input.Select((value, at) =>
        value is < 0x20 or > 0x7E or (byte)'%' or (byte)'+' || (value == ' ' && at == input.Length - 1) ? $"%{value:X2}" : $"{(char)value}"));

    public static byte[] Parse(string line) => HttpUtility.UrlDecodeToBytes(Encoding.ASCII.GetBytes(line));
}
