using System.Text.RegularExpressions;

namespace WebEtcd.Architecture.Tests;

/// <summary>The pages and headings of the manual that messages name exist.</summary>
public sealed partial class ManualReferenceTests
{
    /// <summary>The program and the chart of the previous release print these.</summary>
    [Theory]
    [InlineData("docs/install.md", "Container")]
    [InlineData("docs/kubernetes.md", "Empty a volume")]
    [InlineData("docs/kubernetes.md", "Enlarge the volumes")]
    [InlineData("docs/kubernetes.md", "Recover from a lost quorum")]
    [InlineData("docs/kubernetes.md", "Restore a backup")]
    public void A_heading_that_a_release_names_exists(string page, string heading) => Assert.True(HasHeading(page, heading));

    [Fact]
    public void Every_page_and_heading_that_the_product_names_exists()
    {
        (string File, Match Match)[] references =
        [
            .. from file in Repository.Files
               where ProductFile().IsMatch(file)
               from match in Reference().Matches(Repository.Text(file))
               select (file, match),
        ];
        Assert.Contains(references, reference => reference.Match.Groups["heading"].Success);
        Assert.Empty(references.Where(reference => !Exists(reference.Match)).Select(reference => $"{reference.File}: {reference.Match}"));
    }

    [Fact]
    public void The_README_lists_every_page()
    {
        string table = Repository.Text("README.md").Split("\n## Documentation")[1];
        IEnumerable<string> pages = Repository.Files.Where(file => Page().IsMatch(file));
        Assert.All(pages, page => Assert.Contains($"({page})", table, StringComparison.Ordinal));
    }

    private static bool Exists(Match reference)
    {
        string page = reference.Groups["page"].Value;
        Group heading = reference.Groups["heading"];
        return Repository.Files.Contains(page) && (!heading.Success || HasHeading(page, heading.Value));
    }

    private static bool HasHeading(string page, string heading) =>
        Repository.Text(page).Split('\n').Any(line => line.StartsWith('#') && line.TrimStart('#').Trim() == heading);

    [GeneratedRegex(@"^(src/.*\.(cs|razor|proto)|deploy/.*)$")]
    private static partial Regex ProductFile();

    [GeneratedRegex("""(['"](?<heading>[A-Z][\w ]+)\\?['"] in )?(?<page>docs/[\w/-]+\.md)""")]
    private static partial Regex Reference();

    [GeneratedRegex(@"^docs/(reference/)?[\w-]+\.md$")]
    private static partial Regex Page();
}
