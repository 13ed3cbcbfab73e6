using System.Text;
using System.Text.Json;
using WebEtcd.Logic.Files;
using WebEtcd.Logic.Formatting;
using WebEtcd.Shared.Values;

namespace WebEtcd.Cli.Folders;

/// <summary>The files of a directory as keys. They are read once, so the request writes the bytes that its dry run has shown.</summary>
/// <param name="Zip">The body of the import.</param>
/// <param name="Files">By the text of their keys.</param>
/// <param name="Untracked">The paths of the files that git does not track, for messages.</param>
internal sealed record SourceDirectory(byte[] Zip, IReadOnlyDictionary<string, SourceFile> Files, IReadOnlyList<string> Untracked)
{
    private const int MaxPointerBytes = 1024;

    private static readonly EnumerationOptions AllEntries = new() { AttributesToSkip = 0, IgnoreInaccessible = false };

    /// <exception cref="CommandException">The directory or one of its files is refused.</exception>
    /// <exception cref="IOException">A file cannot be read.</exception>
    /// <exception cref="UnauthorizedAccessException">A file may not be read.</exception>
    public static async Task<SourceDirectory> ReadAsync(string path, string folder, Func<string, string?>? variables, CancellationToken cancellation)
    {
        DirectoryInfo root = new(Path.TrimEndingDirectorySeparator(Path.GetFullPath(path)));
        if (!root.Exists)
        {
            throw Refusal($"There is no directory {path}.");
        }

        FileProblems problems = new(path);
        IEnumerable<SourceFile>? listed = GitCheckout.Contains(root)
            ? await new GitCheckout(root.FullName, problems, variables).ListAsync(cancellation)
            : null;
        List<(SourceFile File, byte[] Content)> files = [];
        long bytes = 0;
        foreach (SourceFile file in (listed ?? Walk(root)).Where(file => !ZipKeys.IsLitter(file.Path.Split('/'))))
        {
            cancellation.ThrowIfCancellationRequested();
            if (Read(root, file.Path, KeyFile.LargestBytes - bytes, problems) is { } content)
            {
                files.Add((file, content));
                bytes += content.Length;
            }

            // One of the files may be the list of an export's names.
            if (files.Count > KeyFile.MostKeys + 1)
            {
                throw TooLarge();
            }
        }

        problems.ThrowIfAny();
        Dictionary<string, SourceFile> byKey = [];
        List<NamedValue> values = [];
        foreach ((SourceFile file, NamedValue value) in NamesOf(files))
        {
            values.Add(value);
            if (!byKey.TryAdd(KeyText.Whole([.. Encoding.UTF8.GetBytes(folder), .. value.Name]), file))
            {
                problems.Add(FileProblems.SameKey, file.Path);
            }
        }

        problems.ThrowIfAny();
        string[] untracked = [.. files.Where(read => read.File.IsUntracked).Select(read => problems.NameOf(read.File.Path))];
        return values.Count switch
        {
            0 => throw Refusal($"{path} has no files that count, so all keys of {folder} would be deleted. To do that, use 'etcdctl del --prefix'."),
            > KeyFile.MostKeys => throw TooLarge(),
            _ => new SourceDirectory(ZipKeys.Write(values, isRelative: true), byKey, untracked),
        };
    }

    private static CommandException Refusal(string message) => new("bad_directory", message);

    private static CommandException TooLarge() => Refusal(
        $"The directory has more than {Units.Count(KeyFile.MostKeys)} files or {Units.Bytes(KeyFile.LargestBytes)}. "
        + "Apply its subdirectories one by one.");

    /// <summary>Lists files and links. It enters no link.</summary>
    private static IEnumerable<SourceFile> Walk(DirectoryInfo root)
    {
        Stack<(DirectoryInfo Directory, string Prefix)> open = new([(root, "")]);
        while (open.TryPop(out (DirectoryInfo Directory, string Prefix) next))
        {
            foreach (FileSystemInfo entry in next.Directory.EnumerateFileSystemInfos("*", AllEntries).Where(entry => entry.Name != ".git"))
            {
                if (entry is DirectoryInfo { LinkTarget: null } inner)
                {
                    open.Push((inner, $"{next.Prefix}{entry.Name}/"));
                }
                else
                {
                    yield return new SourceFile(next.Prefix + entry.Name, IsUntracked: false);
                }
            }
        }
    }

    /// <summary>Returns null for a file that has a problem, or that git tracks although it was deleted.</summary>
    private static byte[]? Read(DirectoryInfo root, string path, long mostBytes, FileProblems problems)
    {
        FileInfo file = new(Path.Combine(root.FullName, path));
        try
        {
            // Unlike Exists, this fails for a file that may not be read.
            FileAttributes attributes = File.GetAttributes(file.FullName);
            if (attributes.HasFlag(FileAttributes.ReparsePoint) && file.LinkTarget is not null)
            {
                problems.Add(FileProblems.Link, path);
                return null;
            }

            if (attributes.HasFlag(FileAttributes.Directory))
            {
                return null;
            }
        }
        catch (IOException error) when (error is FileNotFoundException or DirectoryNotFoundException)
        {
            if (path.Contains('\uFFFD', StringComparison.Ordinal))
            {
                problems.Add(FileProblems.NotUtf8, path);
            }

            return null;
        }

        byte[] content = file.Length > mostBytes ? throw TooLarge() : file.Length == 0 ? [] : File.ReadAllBytes(file.FullName);
        if (FindProblem(file, content) is { } problem)
        {
            problems.Add(problem, path);
        }

        return content;
    }

    private static string? FindProblem(FileInfo file, ReadOnlySpan<byte> content) => content switch
    {
        [] => IsPipe(file) ? FileProblems.Special : null,
        _ when content.StartsWith("\0GITCRYPT\0"u8) => FileProblems.Ciphertext,
        { Length: < MaxPointerBytes } when content.StartsWith("version https://git-lfs.github.com/spec/v1"u8)
            && content.IndexOf("\noid sha256:"u8) > 0 => FileProblems.LfsPointer,
        _ => null,
    };

    /// <summary>A named pipe looks like an empty file. Opening it only for reading would wait for a writer.</summary>
    private static bool IsPipe(FileInfo file)
    {
        try
        {
            using FileStream stream = new(file.FullName, FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite);
            return !stream.CanSeek;
        }
        catch (Exception error) when (error is UnauthorizedAccessException or IOException)
        {
            // An empty file need not be writable.
            return false;
        }
    }

    private static (SourceFile File, NamedValue Value)[] NamesOf(List<(SourceFile File, byte[] Content)> files)
    {
        if (!files.Exists(read => ZipKeys.IsOfExport(read.File.Path)))
        {
            return [.. files.Select(read => (read.File, new NamedValue(Encoding.UTF8.GetBytes(read.File.Path), read.Content)))];
        }

        try
        {
            string?[] numbered = files.Find(read => read.File.Path == ZipKeys.NamesFile).Content is { } list ? ZipKeys.ParseNames(list) : [];
            return
            [
                .. files.Where(read => read.File.Path != ZipKeys.NamesFile)
                    .Select(read => (read.File, new NamedValue(ZipKeys.KeyOf(read.File.Path, numbered), read.Content))),
            ];
        }
        catch (Exception error) when (error is JsonException or InvalidDataException)
        {
            string reason = error is JsonException ? $"{ZipKeys.NamesFile} is not a JSON list of names." : error.Message;
            throw Refusal($"The directory is read as an unpacked export, but {reason}");
        }
    }
}
