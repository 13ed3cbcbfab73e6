using WebEtcd.Logic.Formatting;
using WebEtcd.Logic.Work;

namespace WebEtcd.Logic.Files;

/// <summary>Exports and imports files of keys. An import restores exactly the exported bytes.</summary>
internal static class KeyFiles
{
    /// <summary>
    /// Marks an export whose names lack their folder, because such names can look like whole keys. It is the first line of YAML and .env, and the
    /// comment of a zip.
    /// </summary>
    public const string RelativeMark = "# etcd names: relative";

    /// <param name="values">The keys and their values, in key order.</param>
    /// <param name="folder">The folder that all names start with; null for none. Only .env files leave it out of the names.</param>
    /// <param name="isRelative">The names lack the folder that they were exported from.</param>
    /// <param name="mostTextBytes">Limits the file, except for a zip, which is hardly larger than its keys.</param>
    /// <exception cref="InvalidDataException">The format cannot contain one of the names, or the text is too large.</exception>
    public static byte[] Write(
        KeyFileFormat format, IReadOnlyList<NamedValue> values, byte[]? folder = null, bool isRelative = false, long mostTextBytes = long.MaxValue)
    {
        if (format == KeyFileFormat.Zip)
        {
            return ZipKeys.Write(values, isRelative);
        }

        if (format == KeyFileFormat.Json)
        {
            return ExportText.Of(JsonKeys.WriterOf(values, isRelative), mostTextBytes);
        }

        Action<ExportText> writeKeys = format == KeyFileFormat.Yaml ? YamlKeys.WriterOf(values) : text => EnvKeys.Write(text, values, folder ?? []);
        return ExportText.Of(
            text =>
            {
                text.Append(isRelative ? RelativeMark + "\n" : "");
                writeKeys(text);
            },
            mostTextBytes);
    }

    /// <summary>Reads a file from a user. Its name says the format; otherwise the content must leave no doubt about it.</summary>
    /// <param name="mostBytes">Limits what the file unpacks to.</param>
    /// <exception cref="InvalidDataException">The file cannot be read. The message is shown to the user.</exception>
    public static KeyFile Read(string fileName, byte[] content, int mostBytes = KeyFile.LargestBytes)
    {
        if (content.AsSpan().StartsWith("PK"u8) && content is [_, _, 3 or 5, ..])
        {
            return ZipKeys.Read(content, mostBytes);
        }

        var file = TextFile.Read(content);
        KeyFile keys = ReadOrExplain(fileName.ToLowerInvariant(), file, mostBytes);
        keys.IsRelative = IsMarkedRelative(file.Text);

        // Only the export of an empty store is meant to have no keys.
        return keys.Count == 0 && file.Text.AsSpan().Trim() is not "{}" ? throw KeyFile.NoKeys()
            : keys.Count > 0 && !keys.HasValues ? throw KeyFile.NoValues()
            : keys;
    }

    /// <summary>Judges by the name, because a backup may be too large to be read here.</summary>
    public static bool IsNameOfBackup(string fileName) =>
        fileName.ToLowerInvariant().Split('.') is [_, .., "db"] or [_, .., "db", "enc" or "gz"] or [_, .., "db", "enc", "gz" or "zip"];

    /// <summary>Name of the exported file of a folder.</summary>
    public static string NameOf(KeyFileFormat format, ReadOnlySpan<byte> folder)
    {
        string last = string.Concat(KeyText.LastPart(folder).Where(letter => char.IsAsciiLetterOrDigit(letter) || letter is '-' or '_' or '.')).TrimStart('.');
        return (last.Length > 0 ? last : "keys") + Extension(format);
    }

    private static string Extension(KeyFileFormat format) => "." + format.ToString().ToLowerInvariant();

    private static bool IsMarkedRelative(string text) =>
        text.StartsWith(JsonKeys.RelativeMark + '{', StringComparison.Ordinal)
        || (text.StartsWith(RelativeMark, StringComparison.Ordinal) && text.AsSpan(RelativeMark.Length).TrimStart(" \t") is ['\n', ..]);

    private static KeyFile ReadOrExplain(string name, TextFile file, int mostBytes)
    {
        // The name of a YAML mapping may begin like a tag.
        bool isYaml = Path.GetExtension(name) is ".yaml" or ".yml";
        if (file.Text.AsSpan().TrimStart() is ['<', not '<', ..] && file.Text.AsSpan().TrimEnd() is [.., '>'] && !isYaml)
        {
            throw new InvalidDataException($"This file is HTML or XML, such as the error page of a proxy. {KeyFile.Formats}");
        }

        try
        {
            return ReadText(name, file, mostBytes);
        }
        catch (InvalidDataException) when (OtherFormats.RefusalOf(name, file.Text) is { } refusal)
        {
            throw new InvalidDataException(refusal);
        }
    }

    private static KeyFile ReadText(string name, TextFile file, int mostBytes)
    {
        string text = file.Text;
        string extension = Path.GetExtension(name);
        bool isYaml = extension is ".yaml" or ".yml";

        // Also copies, such as app.properties.bak.
        bool isProperties = extension is not (".env" or ".json") && name.Contains(".properties", StringComparison.Ordinal);

        // The name of a variable may begin like a comment of JSON.
        bool isJson = JsonKeys.LooksLike(text) && !(text[0] == '/' && EnvKeys.LooksLike(text));

        // A download that has failed leaves the server's answer in the file, whatever the file is called.
        if (isJson && (!(isYaml || isProperties) || JsonKeys.IsAnswer(text, mostBytes)))
        {
            return JsonKeys.Read(text, mostBytes);
        }

        return extension switch
        {
            _ when isYaml => YamlKeys.Read(text, mostBytes),
            ".json" => JsonKeys.Read(text, mostBytes),
            ".zip" => throw new InvalidDataException("This file is not a zip."),
            _ when isProperties => PropertiesKeys.Read(text, mostBytes),
            _ when name.Contains(".env", StringComparison.Ordinal) => new EnvReader(file.Original).Read(mostBytes),
            _ when EnvKeys.LooksLike(text) => ReadAssignments(file, mostBytes),
            _ => YamlKeys.Read(text, mostBytes),
        };
    }

    /// <summary>Reads a file of an unknown format that begins with <c>NAME=</c>: .env, unless YAML or .properties would give other keys.</summary>
    private static KeyFile ReadAssignments(TextFile file, int mostBytes)
    {
        EnvReader reader = new(file.Original);
        KeyFile keys;
        try
        {
            keys = reader.Read(mostBytes);
        }
        catch (InvalidDataException) when (reader.LineLikeYaml > 0)
        {
            return TryReadYaml(file.Text, mostBytes) ?? throw Uncertain(reader.LineLikeYaml, "yaml");
        }
        catch (InvalidDataException) when (reader.LineLikeProperties > 0)
        {
            throw Uncertain(reader.LineLikeProperties, "properties");
        }

        return reader.LineLikeYaml > 0 && TryReadYaml(file.Text, mostBytes) is not null ? throw Uncertain(reader.LineLikeYaml, "yaml")
            : reader.LineLikeProperties > 0 ? throw Uncertain(reader.LineLikeProperties, "properties")
            : keys;
    }

    private static KeyFile? TryReadYaml(string text, int mostBytes)
    {
        try
        {
            return YamlKeys.Read(text, mostBytes) is { HasValues: true } keys ? keys : null;
        }
        catch (InvalidDataException) when (Grant.Current is not { CanGrow: true })
        {
            // With a small grant, the cause may be its limit. The conversion is then repeated.
            return null;
        }
    }

    private static InvalidDataException Uncertain(int line, string other) => new(
        $"The format of this file is uncertain: line {line} means one thing in .env and another in .{other}. "
        + $"Give the file one of these endings, or with curl add format=env or format={other}.");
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
