namespace WebEtcd.Architecture.Tests;

/// <summary>Rules for all files.</summary>
public sealed class SourceTests
{
    private const int LongestFile = 600;
    private static readonly string[] SourceEndings = [".cs", ".razor", ".js", ".css", ".proto"];

    [Fact]
    public void No_source_file_is_longer_than_600_lines()
    {
        IEnumerable<string> tooLong = Repository.Files.Where(file => SourceEndings.Contains(Path.GetExtension(file)))
            .Select(file => (file, lines: Repository.Lines(file).Length))
            .Where(entry => entry.lines > LongestFile)
            .OrderByDescending(entry => entry.lines)
            .Select(entry => $"{entry.file}: {entry.lines} lines; split it");
        Assert.Empty(tooLong);
    }

    [Fact]
    public void Every_path_that_the_documents_name_exists()
    {
        IEnumerable<string> missing = Repository.Files.Where(file => file.EndsWith(".md", StringComparison.Ordinal)).SelectMany(document => DocumentPaths.NamedIn(Repository.Text(document))
            .Where(path => !DocumentPaths.Exists(path, document))
            .Select(path => $"{document}: `{path}` does not exist"));
        Assert.Empty(missing);
    }
}
