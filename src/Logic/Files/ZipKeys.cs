using System.Globalization;
using System.IO.Compression;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Serialization;
using WebEtcd.Logic.Formatting;
using WebEtcd.Logic.Values;

namespace WebEtcd.Logic.Files;

/// <summary>One file in a zip for each key. Keys that are not valid file names are numbered files in a folder of their own, with a list of their names.</summary>
internal static class ZipKeys
{
    public const string NamesFile = NumberedFolder + "names.json";

    private const string NumberedFolder = "_keys/";
    private const string InnerNamesFile = "/" + NamesFile;

    // The upper half of an entry's attributes is its Unix mode.
    private const int TypeBits = 0xF000 << 16;
    private const int LinkType = 0xA000 << 16;

    // Files in a zip cannot start with a slash. This folder stands for the leading slash of a key.
    private const string RootFolder = "_root";

    private const int MaxPartLength = 200;
    private const int MaxPathLength = 1000;

    // Files that operating systems add to archives.
    private static readonly HashSet<string> SystemFiles = new(StringComparer.OrdinalIgnoreCase) { ".DS_Store", "Thumbs.db", "desktop.ini" };

    public static byte[] Write(IReadOnlyList<NamedValue> values, bool isRelative)
    {
        using MemoryStream file = new();
        using (ZipArchive zip = new(file, ZipArchiveMode.Create, leaveOpen: true))
        {
            zip.Comment = isRelative ? KeyFiles.RelativeMark : "";
            string?[] paths = [.. values.Select(value => PortablePathOf(value.Name))];
            string[] sortedPaths = [.. paths.OfType<string>().Order(StringComparer.OrdinalIgnoreCase)];
            HashSet<string> usedPaths = new(StringComparer.OrdinalIgnoreCase);
            List<NamedValue> numbered = [];
            foreach ((NamedValue value, string? path) in values.Zip(paths))
            {
                bool isNumbered = path is null || IsFolder(path, sortedPaths) || !usedPaths.Add(path);
                AddFile(zip, isNumbered ? NumberedFolder + numbered.Count : path!, value.Value);
                if (isNumbered)
                {
                    numbered.Add(value);
                }
            }

            if (numbered.Count > 0)
            {
                AddNames(zip, numbered);
            }
        }

        return file.ToArray();
    }

    /// <exception cref="InvalidDataException">The zip cannot be read.</exception>
    public static KeyFile Read(byte[] content, int mostBytes)
    {
        try
        {
            using ZipArchive zip = Open(content);
            KeyFile file = new(mostBytes) { IsRelative = zip.Comment == KeyFiles.RelativeMark };
            (string Path, ZipArchiveEntry Entry)[] files = FilesOf(zip);
            string?[] numbered = Array.Find(files, static found => found.Path == NamesFile).Entry is { } names
                ? ParseNames(ReadEntry(names, mostBytes))
                : [];
            foreach ((string path, ZipArchiveEntry entry) in files.Where(static found => found.Path != NamesFile))
            {
                file.Add(KeyOf(path, numbered), ReadEntry(entry, mostBytes));
            }

            return file;
        }
        catch (Exception error) when (error is JsonException or NotSupportedException or IOException or ArgumentException)
        {
            throw Damaged();
        }
    }

    /// <summary>Whether an operating system has added the file with these parts of a path. It gives no key.</summary>
    public static bool IsLitter(string[] parts) => parts is ["__MACOSX", _, ..] || SystemFiles.Contains(parts[^1]);

    /// <summary>Whether only an export has a file with this path.</summary>
    public static bool IsOfExport(string path) => path == NamesFile || path.StartsWith(RootFolder + "/", StringComparison.Ordinal);

    /// <exception cref="JsonException">The content is not that of <see cref="NamesFile"/>.</exception>
    public static string?[] ParseNames(byte[] content) => JsonSerializer.Deserialize(content, ZipNamesJson.Default.StringArray) ?? [];

    /// <summary>Lists the files by the paths that they had before a program packed them in its own way.</summary>
    private static (string Path, ZipArchiveEntry Entry)[] FilesOf(ZipArchive zip)
    {
        List<(string Path, ZipArchiveEntry Entry)> files = [];
        foreach (ZipArchiveEntry entry in zip.Entries)
        {
            // Some Windows programs write backslashes.
            string[] parts = [.. entry.FullName.Split('/', '\\').Where(static part => part != ".")];
            string path = string.Join('/', parts);
            if (parts is [] or [.., ""] || IsLitter(parts))
            {
                continue;
            }

            if (path.Contains('\uFFFD', StringComparison.Ordinal))
            {
                throw new InvalidDataException("The names in this zip are not UTF-8. Pack it with a newer program.");
            }

            if ((entry.ExternalAttributes & TypeBits) == LinkType)
            {
                throw new InvalidDataException($"{path} is a symbolic link. Pack the file that it points to, as zip does without -y.");
            }

            files.Add((path, entry));
        }

        // Any other top folder may be a part of the keys.
        if (files.Exists(static file => file.Path == NamesFile)
            || files.Find(static file => file.Path.EndsWith(InnerNamesFile, StringComparison.Ordinal)).Path is not { } names)
        {
            return [.. files];
        }

        string top = names[..^NamesFile.Length];
        return files.Find(file => !file.Path.StartsWith(top, StringComparison.Ordinal)).Path is { } outside
            ? throw new InvalidDataException($"{top} holds an export, but {outside} lies outside it. Pack only the content of that folder.")
            : [.. files.Select(file => (file.Path[top.Length..], file.Entry))];
    }

    /// <exception cref="InvalidDataException">The file is numbered, but has no name.</exception>
    public static byte[] KeyOf(string path, string?[] numbered)
    {
        if (path.StartsWith(NumberedFolder, StringComparison.Ordinal) && path[NumberedFolder.Length..] is var digits && digits.All(char.IsAsciiDigit))
        {
            return int.TryParse(digits, CultureInfo.InvariantCulture, out int number) && numbered.ElementAtOrDefault(number) is { } name
                ? BinaryText.Parse(name)
                : throw new InvalidDataException($"{path} has no name in {NamesFile}. Pack that list of the export too, or remove the file.");
        }

        return Encoding.UTF8.GetBytes(path.StartsWith(RootFolder + "/", StringComparison.Ordinal) ? path[RootFolder.Length..] : path);
    }

    private static ZipArchive Open(byte[] content)
    {
        try
        {
            // The directory is read with the first use of the entries.
            ZipArchive zip = new(new MemoryStream(content, writable: false), ZipArchiveMode.Read);
            bool isIntact = zip.Entries.Count == 0 || ZipChecks.HasIntactNames(content);

            // Entries that share their data would unpack it again and again. A sum of doubles cannot overflow.
            return isIntact && zip.Entries.Sum(entry => (double)entry.CompressedLength) <= content.Length ? zip : throw Damaged();
        }
        catch (InvalidDataException)
        {
            throw Damaged();
        }
    }

    private static InvalidDataException Damaged() => new("This zip is damaged or incomplete, or uses a compression that is not supported.");

    private static InvalidDataException Damaged(ZipArchiveEntry entry) =>
        new($"In this zip, {entry.FullName} is damaged, or uses a compression that is not supported.");

    private static void AddFile(ZipArchive zip, string path, byte[] content)
    {
        using Stream stream = zip.CreateEntry(path).Open();
        stream.Write(content);
    }

    private static void AddNames(ZipArchive zip, List<NamedValue> numbered)
    {
        using Stream stream = zip.CreateEntry(NamesFile).Open();
        using Utf8JsonWriter writer = new(stream, new JsonWriterOptions { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping });
        writer.WriteStartArray();
        foreach (NamedValue value in numbered)
        {
            JsonPieces.WriteText(writer, BinaryText.Of(value.Name));
            writer.Flush();
        }

        writer.WriteEndArray();
    }

    // The size is checked while reading, because the size in the header may be wrong.
    private static byte[] ReadEntry(ZipArchiveEntry entry, int mostBytes)
    {
        if (entry.IsEncrypted)
        {
            throw new InvalidDataException("This zip is encrypted. Pack it without a password.");
        }

        using MemoryStream content = new();
        try
        {
            using Stream stream = entry.Open();
            Span<byte> part = stackalloc byte[8192];
            for (int read; content.Length <= mostBytes && (read = stream.Read(part)) > 0;)
            {
                content.Write(part[..read]);
            }
        }
        catch (InvalidDataException)
        {
            // The reader also checks the checksum, at the end of the content.
            throw Damaged(entry);
        }

        return content.Length > mostBytes ? throw new InvalidDataException($"{entry.FullName} is too large.")
            : content.Length == entry.Length ? content.ToArray()
            : throw Damaged(entry);
    }

    /// <summary>Searches the paths, because a list of all folders would grow with the square of their depth.</summary>
    private static bool IsFolder(string path, string[] sortedPaths)
    {
        // No path ends with a slash, so the search gives the position of the next one.
        string folder = path + "/";
        int next = ~Array.BinarySearch(sortedPaths, folder, StringComparer.OrdinalIgnoreCase);
        return next < sortedPaths.Length && sortedPaths[next].StartsWith(folder, StringComparison.OrdinalIgnoreCase);
    }

    private static string? PortablePathOf(byte[] name)
    {
        if (name.Length > MaxPathLength)
        {
            return null;
        }

        string path = (name is [(byte)'/', ..] ? RootFolder : "") + Encoding.UTF8.GetString(name);
        return IsPortablePath(name, path) ? path : null;
    }

    /// <summary>Whether every operating system can unpack a file with this path.</summary>
    private static bool IsPortablePath(byte[] name, string path) =>
        KeyText.IsText(name)
        && !name.AsSpan().StartsWith("_root/"u8)
        && !path.StartsWith(NumberedFolder, StringComparison.Ordinal)
        && !path.EndsWith(InnerNamesFile, StringComparison.Ordinal)
        && !path.StartsWith("__MACOSX/", StringComparison.Ordinal)
        && path.Split('/').All(part => part.Length is > 0 and <= MaxPartLength
            && part[^1] is not ('.' or ' ')
            && !SystemFiles.Contains(part)
            && part.All(letter => letter >= ' ' && !"\\:*?\"<>|\uFFFD".Contains(letter, StringComparison.Ordinal)));
}

/// <summary>The list of names in a zip file.</summary>
[JsonSerializable(typeof(string[]))]
internal sealed partial class ZipNamesJson : JsonSerializerContext;
