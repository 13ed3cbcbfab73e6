using WebEtcd.Logic.Formatting;

namespace WebEtcd.Logic.Runs;

/// <summary>Names of keys that are copied into another folder.</summary>
internal static class TargetFolder
{
    /// <summary>Reads a folder and adds a missing slash at its end; empty for the root. Null with a problem when an escape is invalid.</summary>
    public static byte[]? TryParse(string text, out string? problem) => KeyText.TryParseFolder(text, out problem);

    /// <summary>Puts names behind a folder. The first slash of whole keys is dropped, because the folder already ends with one.</summary>
    /// <param name="names">The names must differ from each other.</param>
    /// <param name="areFullKeys">Whether the names are full keys, not relative to a folder.</param>
    public static byte[][] Join(byte[] folder, IReadOnlyList<byte[]> names, bool areFullKeys)
    {
        if (folder is [.., (byte)'/'] && areFullKeys)
        {
            byte[][] joined = [.. names.Select(name => (byte[])[.. folder, .. name is [(byte)'/', .. var relativeName] ? relativeName : name])];

            // "/a" and "a" are two keys, and must stay two.
            if (joined.DistinctBy(name => KeyText.Format(name)).Count() == names.Count)
            {
                return joined;
            }
        }

        return [.. names.Select(name => (byte[])[.. folder, .. name])];
    }
}
