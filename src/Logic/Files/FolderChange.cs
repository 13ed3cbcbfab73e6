using WebEtcd.Logic.Formatting;
using WebEtcd.Shared.Values;

namespace WebEtcd.Logic.Files;

/// <summary>How the names of a file become keys: <paramref name="From"/> is taken off the start of each name, and <paramref name="To"/> is put there.</summary>
internal sealed record FolderChange(byte[] From, byte[] To)
{
    private const int MaxChoices = 32;

    /// <summary>The change for a user who names only the folder to import into.</summary>
    public static FolderChange Of(KeyFile file, byte[] folder)
    {
        byte[] common = file.IsRelative ? [] : CommonFolder(file);

        // Whole keys of this folder stay where they are. The first slash of other whole keys is the one that ends the folder.
        byte[] from = common.AsSpan().StartsWith(folder) ? folder : common is [(byte)'/', ..] ? [(byte)'/'] : [];
        return new FolderChange(from, folder);
    }

    /// <summary>The folders that all names begin with, from the outermost, which is empty, to the innermost.</summary>
    public static List<byte[]> FoldersOf(KeyFile file)
    {
        byte[] common = CommonFolder(file);
        IEnumerable<int> ends = Enumerable.Range(1, common.Length).Where(end => common[end - 1] == '/');
        return [[], .. ends.Take(MaxChoices).Select(end => common[..end])];
    }

    /// <summary>Returns the change with which the most names are among these keys; this one, unless another is better.</summary>
    public FolderChange BestFor(KeyFile file, IEnumerable<byte[]> keys)
    {
        HashSet<string> existing = [.. keys.Select(key => KeyText.Format(key))];
        IReadOnlyList<NamedValue> values = file.Values;
        int CountMatches(FolderChange change) => values.Count(value => existing.Contains(KeyText.Format(change.KeyOf(value.Name))));
        return FoldersOf(file).Select(from => this with { From = from }).Prepend(this).MaxBy(CountMatches)!;
    }

    /// <exception cref="InvalidDataException">The name does not begin with <see cref="From"/>, or nothing is left of it.</exception>
    public byte[] KeyOf(byte[] name)
    {
        if (!name.AsSpan().StartsWith(From))
        {
            throw new InvalidDataException($"The file has the name {KeyText.Format(name)}, which does not begin with {KeyText.Format(From)}.");
        }

        byte[] key = [.. To, .. name.AsSpan(From.Length)];
        return key.Length > 0 ? key : throw new InvalidDataException("A value in this file has no name. Choose a folder for it.");
    }

    private static byte[] CommonFolder(KeyFile file) =>
        file.Values is { Count: > 0 } values ? KeyFolder.Containing(values[0].Name.AsSpan(0, values[0].Name.AsSpan().CommonPrefixLength(values[^1].Name))) : [];
}
