using System.ComponentModel;
using System.Diagnostics;
using System.Text;

namespace WebEtcd.Cli.Folders;

/// <param name="Path">Relative to the directory, with slashes.</param>
internal sealed record SourceFile(string Path, bool IsUntracked);

/// <summary>Asks git which files of a directory count. Only git knows all places of its ignore rules and attributes.</summary>
/// <param name="root">The full path of the directory.</param>
internal sealed class GitCheckout(string root, FileProblems problems, Func<string, string?>? variables)
{
    private const int MaxOutputBytes = 64 << 20;
    private const string LinkMode = "120000";
    private const string SubmoduleMode = "160000";

    /// <summary>After this warning, git lists the other files and exits with 0.</summary>
    private const string UnreadableWarning = "warning: could not open directory";

    private static readonly TimeSpan MaxWait = TimeSpan.FromMinutes(2);

    /// <summary>A hook of git sets the first ones, which would replace the search for the repository. git needs no credentials.</summary>
    private static readonly string[] HiddenVariables =
        ["GIT_DIR", "GIT_WORK_TREE", "GIT_INDEX_FILE", "GIT_COMMON_DIR", "WEBETCD_TOKEN", "WEBETCD_LOGIN"];

    public static bool Contains(DirectoryInfo? directory) => directory is not null && (directory.LinkTarget is null
        ? Path.Exists(Path.Combine(directory.FullName, ".git")) || Contains(directory.Parent)
        : Contains((DirectoryInfo?)directory.ResolveLinkTarget(returnFinalTarget: true)));

    /// <summary>Returns null if git ignores the directory as a whole. The list may have tracked files that were deleted.</summary>
    /// <exception cref="CommandException">git cannot be asked.</exception>
    public async Task<List<SourceFile>?> ListAsync(CancellationToken cancellation)
    {
        List<SourceFile> files = await ListAsync("", cancellation);
        bool isIgnored = files.Count == 0 && (await RunAsync("", ["check-ignore", "."], cancellation, mayFindNothing: true)).Length > 0;
        return isIgnored ? null : files;
    }

    /// <param name="prefix">Empty, or the path of an inner repository with a slash at its end.</param>
    private async Task<List<SourceFile>> ListAsync(string prefix, CancellationToken cancellation)
    {
        List<SourceFile> files = [];
        foreach ((string[] fields, string name) in EntriesOf(await RunAsync(prefix, ["ls-files", "-z", "-t", "--stage"], cancellation)))
        {
            string path = prefix + name;
            switch (fields)
            {
                case [.., not "0"]:
                    problems.Add(FileProblems.Conflict, path);
                    break;
                case ["S", ..] when !Path.Exists(Path.Combine(root, path)):
                    problems.Add(FileProblems.Sparse, path);
                    break;
                case [_, LinkMode, ..] when Path.Exists(Path.Combine(root, path)):
                    // Without support for links, as on Windows, git checks out a file with the link's target.
                    problems.Add(FileProblems.Link, path);
                    break;
                case [_, SubmoduleMode, ..]:
                    files.AddRange(await ListSubmoduleAsync(path, cancellation));
                    break;
                default:
                    files.Add(new SourceFile(path, IsUntracked: false));
                    break;
            }
        }

        foreach (string name in await RunAsync(prefix, ["ls-files", "-z", "--others", "--exclude-standard"], cancellation))
        {
            // git lists an untracked repository only by its name.
            List<SourceFile> untracked = name.EndsWith('/') ? await ListAsync(prefix + name, cancellation) : [new(prefix + name, true)];
            files.AddRange(untracked.Select(file => file with { IsUntracked = true }));
        }

        // For the files that a sparse checkout lacks, git might have to download their content.
        if (problems.IsEmpty)
        {
            await CheckLineEndsAsync(prefix, cancellation);
        }

        return files;
    }

    private async Task<List<SourceFile>> ListSubmoduleAsync(string path, CancellationToken cancellation)
    {
        List<SourceFile> files = Path.Exists(Path.Combine(root, path, ".git")) ? await ListAsync(path + "/", cancellation) : [];
        if (!files.Exists(file => File.Exists(Path.Combine(root, file.Path))))
        {
            problems.Add(FileProblems.Submodule, path);
        }

        return files;
    }

    private async Task CheckLineEndsAsync(string prefix, CancellationToken cancellation)
    {
        (string[] Fields, string Name)[] differing =
        [
            .. EntriesOf(await RunAsync(prefix, ["ls-files", "-z", "--eol"], cancellation))
                .Where(entry => entry.Fields is ["i/lf", "w/crlf" or "w/mixed", .., not "eol=crlf"]),
        ];
        if (differing.Length == 0)
        {
            return;
        }

        // An editor may have changed the line ends. They are meant only if git would commit them.
        string[] setting = await RunAsync(prefix, ["config", "-z", "--default=false", "--get", "core.autocrlf"], cancellation);
        bool convertsAll = !(setting is [var value] && FlagText.TryParseBoolean(value, out bool isOn) && !isOn);
        HashSet<string> edited = [.. await RunAsync(prefix, ["ls-files", "-z", "--modified"], cancellation)];
        string[] attributes = await RunAsync(
            prefix, ["check-attr", "-z", "--stdin", "filter"], cancellation, input: string.Concat(differing.Select(entry => entry.Name + '\0')));
        foreach (((string[] fields, string name), string filter) in differing.Zip(attributes.Chunk(3), (entry, found) => (entry, found[^1])))
        {
            // For a filtered file, the index has the line ends of a pointer or a ciphertext. Git LFS restores its content unchanged.
            bool isConverted = filter != "lfs" && (fields[2] == "attr/" ? convertsAll : fields[2] != "attr/-text");
            if (isConverted || (filter is "unspecified" or "unset" or "" && !edited.Contains(name)))
            {
                problems.Add(FileProblems.LineEnds, prefix + name);
            }
        }
    }

    private static IEnumerable<(string[] Fields, string Name)> EntriesOf(string[] lines) =>
        lines.Select(line => line.Split('\t', 2)).Select(parts => (parts[0].Split(' ', StringSplitOptions.RemoveEmptyEntries), parts[^1]));

    /// <summary>Returns the parts of the output, each of which ends with a zero byte or with the output.</summary>
    /// <param name="mayFindNothing">Whether exit code 1 is a result.</param>
    private async Task<string[]> RunAsync(
        string prefix, string[] arguments, CancellationToken cancellation, bool mayFindNothing = false, string input = "")
    {
        ProcessStartInfo start = new(FindGit(), arguments)
        {
            WorkingDirectory = Path.Combine(root, prefix),
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            Environment = { ["LC_ALL"] = "C" },
        };
        Array.ForEach(HiddenVariables, name => start.Environment.Remove(name));
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        timeout.CancelAfter(MaxWait);
        using Process git = new() { StartInfo = start };
        try
        {
            git.Start();
            Task writing = WriteAsync(git.StandardInput.BaseStream, input, timeout.Token);
            Task<string> reading = ReadAsync(git.StandardError.BaseStream, timeout.Token);
            string[] parts = (await ReadAsync(git.StandardOutput.BaseStream, timeout.Token)).Split('\0');
            await git.WaitForExitAsync(timeout.Token);

            // If git has not read its input, its exit code says so.
            await writing.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            string errors = await reading;
            return (git.ExitCode == 0 || (mayFindNothing && git.ExitCode == 1)) && !errors.Contains(UnreadableWarning, StringComparison.Ordinal)
                ? parts is [.. var whole, ""] ? whole : parts
                : throw CannotAsk(errors.Trim().ReplaceLineEndings(" ").Replace('\t', ' '));
        }
        catch (Win32Exception error)
        {
            throw CannotAsk(error.Message);
        }
        catch (Exception error) when (error is OperationCanceledException or HttpRequestException)
        {
            git.Kill(entireProcessTree: true);
            cancellation.ThrowIfCancellationRequested();
            throw CannotAsk("it takes too long, or lists too many files.");
        }
    }

    private static async Task WriteAsync(Stream input, string text, CancellationToken cancellation)
    {
        await using (input)
        {
            await input.WriteAsync(Encoding.UTF8.GetBytes(text), cancellation);
        }
    }

    /// <exception cref="HttpRequestException">The output exceeds its limit.</exception>
    private static async Task<string> ReadAsync(Stream output, CancellationToken cancellation)
    {
        using StreamContent content = new(output);
        await content.LoadIntoBufferAsync(MaxOutputBytes, cancellation);
        return Encoding.UTF8.GetString(await content.ReadAsByteArrayAsync(cancellation));
    }

    /// <summary>The runtime would look in the working directory first, where a pull request can put a program of that name.</summary>
    private string FindGit() =>
        (variables?.Invoke("PATH") ?? "").Split(Path.PathSeparator)
            .Where(Path.IsPathFullyQualified)
            .Select(folder => Path.Combine(folder, OperatingSystem.IsWindows() ? "git.exe" : "git"))
            .FirstOrDefault(File.Exists)
        ?? throw CannotAsk("it is not on the PATH. Install git.");

    private static CommandException CannotAsk(string reason) =>
        new("no_git", $"The directory is in a git checkout, but git cannot be asked which files it ignores: {reason}");
}
