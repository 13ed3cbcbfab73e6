using WebEtcd.Logic.Formatting;

namespace WebEtcd.Logic.Files;

/// <summary>Exports and imports files of keys. An import restores exactly the exported bytes.</summary>
internal static class KeyFiles
{
    /// <param name="values">The keys and their values, in key order.</param>
    /// <param name="folder">The folder that all names start with; null for none. Only .env files leave it out of the names.</param>
    /// <exception cref="InvalidDataException">The format cannot contain one of the names.</exception>
    public static byte[] Write(KeyFileFormat format, IReadOnlyList<NamedValue> values, byte[]? folder = null) => format switch
    {
        KeyFileFormat.Json => JsonKeys.Write(values),
        KeyFileFormat.Yaml => YamlKeys.Write(values),
        KeyFileFormat.Env => EnvKeys.Write(values, folder ?? []),
        _ => ZipKeys.Write(values),
    };

    /// <summary>Reads a file from a user. Detects the format from the name and the content.</summary>
    /// <param name="mostBytes">Limits what the file unpacks to.</param>
    /// <exception cref="InvalidDataException">The file cannot be read. The message is shown to the user.</exception>
    public static KeyFile Read(string fileName, byte[] content, int mostBytes = KeyFile.LargestBytes)
    {
        if (content.AsSpan().StartsWith("PK"u8) && content is [_, _, 3 or 5, ..])
        {
            return ZipKeys.Read(content, mostBytes);
        }

        var file = TextFile.Read(content);
        KeyFile keys = ReadText(fileName.ToLowerInvariant(), file.Text, mostBytes);
        keys.Guess = file.Sample;
        return keys;
    }

    /// <summary>Judges by the name, because a backup may be too large to be read here.</summary>
    public static bool IsNameOfBackup(string fileName) =>
        fileName.ToLowerInvariant().Split('.') is [_, .., "db"] or [_, .., "db", "enc" or "gz"] or [_, .., "db", "enc", "gz" or "zip"];

    /// <summary>Name of the exported file of a folder.</summary>
    public static string NameOf(KeyFileFormat format, ReadOnlySpan<byte> folder)
    {
        string last = KeyText.Format(folder.Trim((byte)'/'));
        last = string.Concat(last[(last.LastIndexOf('/') + 1)..].Where(letter => char.IsAsciiLetterOrDigit(letter) || letter is '-' or '_' or '.')).TrimStart('.');
        return (last.Length > 0 ? last : "keys") + Extension(format);
    }

    private static string Extension(KeyFileFormat format) => "." + format.ToString().ToLowerInvariant();

    private static KeyFile ReadText(string name, string text, int mostBytes) => Path.GetExtension(name) switch
    {
        ".yaml" or ".yml" => YamlKeys.Read(text, mostBytes),
        ".json" => JsonKeys.Read(text, mostBytes),

        // Also copies, such as app.properties.bak.
        not ".env" when name.Contains(".properties", StringComparison.Ordinal) => PropertiesKeys.Read(text, mostBytes),
        _ when text.AsSpan().TrimStart().StartsWith("{") => JsonKeys.Read(text, mostBytes),
        _ when name.Contains(".env", StringComparison.Ordinal) || EnvKeys.LooksLike(text) => EnvKeys.Read(text, mostBytes),
        _ => YamlKeys.Read(text, mostBytes),
    };
}

public enum KeyFileFormat
{
    /// <summary>One object, with nested objects for folders.</summary>
    Json,

    /// <summary>One mapping, with nested mappings for folders.</summary>
    Yaml,

    /// <summary>One line for each key: NAME=value.</summary>
    Env,

    /// <summary>One file for each key, with the bytes of its value.</summary>
    Zip,
}
