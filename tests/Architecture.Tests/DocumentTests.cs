using System.Text.RegularExpressions;

namespace WebEtcd.Architecture.Tests;

/// <summary>The documents fit each other.</summary>
public sealed partial class DocumentTests
{
    [Fact]
    public void The_Chinese_README_has_the_commands_of_the_English_one()
    {
        string start = Repository.Text("README.md").Split("\n## The dashboard")[0];
        string[] commands = CommandsIn(start);
        Assert.NotEmpty(commands);
        Assert.Equal(commands, CommandsIn(Repository.Text("README.zh-CN.md")));
    }

    [Fact]
    public void Every_link_leads_to_a_file_and_a_heading()
    {
        IEnumerable<string> broken =
            from document in Repository.Files
            where document.EndsWith(".md", StringComparison.Ordinal)
            from link in LocalLink().Matches(CodeBlock().Replace(Repository.Text(document), ""))
            where !Exists(document, link.Groups["path"].Value, link.Groups["anchor"].Value)
            select $"{document}: {link.Value}";
        Assert.Equal("", string.Join('\n', broken));
    }

    /// <summary>The lines of all code blocks, without their comments, which are translated.</summary>
    private static string[] CommandsIn(string text) =>
    [
        .. CodeBlock().Matches(text).SelectMany(block => block.Value.Split('\n')).Select(line => line.Split(" # ")[0].TrimEnd()),
    ];

    private static bool Exists(string document, string path, string anchor)
    {
        string source = Path.Combine(Repository.Root, document);
        string target = path.Length == 0 ? source : Path.Combine(Path.GetDirectoryName(source)!, path);
        if (anchor.Length == 0)
        {
            return Path.Exists(target);
        }

        return File.Exists(target) && Heading().Matches(CodeBlock().Replace(File.ReadAllText(target), ""))
            .Select(heading => Punctuation().Replace(heading.Groups[1].Value.TrimEnd(), "").Replace(' ', '-'))
            .Contains(anchor, StringComparer.OrdinalIgnoreCase);
    }

    [GeneratedRegex("^```.*?^```", RegexOptions.Singleline | RegexOptions.Multiline)]
    private static partial Regex CodeBlock();

    [GeneratedRegex(@"\]\((?<path>[^:#)\s]*)(#(?<anchor>[^)\s]+))?\)")]
    private static partial Regex LocalLink();

    [GeneratedRegex("^#+ (.+)$", RegexOptions.Multiline)]
    private static partial Regex Heading();

    [GeneratedRegex(@"[^\w -]")]
    private static partial Regex Punctuation();
}
