namespace WebEtcd.Cli.Folders;

/// <summary>Collects the files that cannot become keys, so that one refusal names all causes.</summary>
/// <param name="directory">As the user has named it.</param>
internal sealed class FileProblems(string directory)
{
    public const string Link = "A symbolic link has no bytes of its own. Replace it by a file, or move it out of the directory";
    public const string Ciphertext = "A file is still encrypted by git-crypt. Run 'git-crypt unlock'";
    public const string LfsPointer = "A file is still a pointer of Git LFS. Run 'git lfs install' and 'git lfs pull'";
    public const string Submodule = "A submodule is not checked out. Run 'git submodule update --init --recursive'";
    public const string Sparse = "The sparse checkout lacks files. Add the directory with 'git sparse-checkout add'";
    public const string Conflict = "A file has an unresolved merge conflict. Resolve it, and run 'git add'";
    public const string Special = "A named pipe is no file. Move it out of the directory";
    public const string SameKey = "Two files of the export stand for one key. Keep one of them";
    public const string NotUtf8 = "A file's name is not UTF-8. Rename it";

    public const string LineEnds = "git converts the line ends of a file, so its key would differ between machines. Add the line "
        + "'* text=auto eol=lf' to .gitattributes, or eol=crlf for values that need it. Then delete the file, and run 'git restore' on it";

    private const int MaxNames = 20;

    private readonly List<(string Cause, string Path)> _found = [];

    public bool IsEmpty => _found.Count == 0;

    /// <summary>Joins the first names, and counts the others.</summary>
    public static string NamesOf(IReadOnlyCollection<string> names) =>
        string.Join(", ", names.Take(MaxNames)) + (names.Count > MaxNames ? $" and {names.Count - MaxNames} more" : "");

    /// <summary>Returns the path of a file in the directory, for messages.</summary>
    public string NameOf(string path) => AnswerText.Escape($"{Path.TrimEndingDirectorySeparator(directory)}/{path}");

    public void Add(string cause, string path) => _found.Add((cause, path));

    /// <exception cref="CommandException">A file has a problem.</exception>
    public void ThrowIfAny()
    {
        if (!IsEmpty)
        {
            IEnumerable<string> causes = _found.Distinct().GroupBy(found => found.Cause, found => NameOf(found.Path))
                .Select(names => $"{NamesOf([.. names])}: {names.Key}.");
            throw new CommandException("bad_directory", string.Join(' ', causes));
        }
    }
}
