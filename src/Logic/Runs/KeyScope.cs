using WebEtcd.Logic.Formatting;

namespace WebEtcd.Logic.Runs;

/// <summary>The keys of a bulk action.</summary>
/// <param name="Folder">The folder that contains the keys. Copies and exports keep the part of the name after it.</param>
/// <param name="Contains">Only keys that contain these bytes, like the filter of the table.</param>
/// <param name="Revision">The revision to read the keys at; 0 for the current revision.</param>
/// <param name="Parts">The keys and prefixes. No prefix contains another part.</param>
public sealed record KeyScope(byte[] Folder, byte[] Contains, long Revision, IReadOnlyList<(byte[] Name, bool IsPrefix)> Parts)
{
    /// <summary>Names the keys in a sentence.</summary>
    public string Description => Parts switch
    {
        [var (name, _)] when name.Length == 0 => "all keys",
        [(var name, true)] when name.AsSpan().SequenceEqual(Folder) => $"all keys in {KeyText.Format(name)}",
        [var (name, _)] => KeyText.Format(name),
        _ => $"{Parts.Count} selected rows",
    };

    /// <summary>The folder that gives an exported file its name: the only selected folder, or the folder that contains the keys.</summary>
    public byte[] FileNameFolder => Parts is [(var folder, true)] && folder is [.., (byte)'/'] ? folder : Folder;

    /// <summary>Whether these are all keys of one folder, which is not the root.</summary>
    public bool IsWholeFolder => Folder.Length > 0 && Contains.Length == 0 && Parts is [(var name, true)] && name.AsSpan().SequenceEqual(Folder);

    /// <summary>Makes a scope of all current keys that start with a prefix.</summary>
    public static KeyScope Of(byte[] prefix) => new(prefix, [], 0, [(prefix, true)]);
}
