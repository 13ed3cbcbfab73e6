using System.Text;
using System.Text.RegularExpressions;
using WebEtcd.Dashboard.Pages.Keys.Detail;
using WebEtcd.Logic.Diffs;
using WebEtcd.Logic.Formatting;
using WebEtcd.Logic.Values;

namespace WebEtcd.Dashboard.Tests.Pages.Keys.Detail;

/// <summary>The editor changes nothing in a value but what the user edits.</summary>
public sealed class ValueDraftTests
{
    [Theory]
    [InlineData("a\r\nb\r\n", "a\nb\n", "a\nX\n", "a\r\nX\r\n")]
    [InlineData("{\"a\":1}", "{\n  \"a\": 1\n}", "{\n  \"a\": 2.0\n}", "{\"a\":2.0}")]
    [InlineData("{\"a\": 1, \"b\": []}", "{\n  \"a\": 1,\n  \"b\": []\n}", "{\n  \"a\": 2,\n  \"b\": []\n}", "{\"a\": 2, \"b\": []}")]
    [InlineData("{ \"a\": 1 }", "{ \"a\": 1 }", "{ \"a\":  2 }", "{ \"a\":  2 }")]
    [InlineData("\uFEFF{\"a\":1}", "{\n  \"a\": 1\n}", "{}", "\uFEFF{}")]
    [InlineData("{\"a\":1}", "{\n  \"a\": 1\n}", "{\n  \"a\": \n}", "{\n  \"a\": \n}")]
    [InlineData("a\r\nb\nc\r\n", "a\nb\nc\n", "a\nX\nc\n", "a\r\nX\nc\r\n")]
    [InlineData("a\r\nb\nc\r\n", "a\nb\nc\n", "new\na\nb\nc\nd", "new\r\na\r\nb\nc\r\nd")]
    [InlineData("a\r\nb\nc\r\n", "a\nb\nc\n", "b\nc\n", "b\nc\r\n")]
    [InlineData("db\r", "db\n", "db", "db")]
    [InlineData("a\rb\n", "a\nb\n", "a\n\n", "a\r\r\n")]
    [InlineData("{\"a\":1/* c */}", "{\"a\":1/* c */}", "{\n\"a\":2/* c */}", "{\n\"a\":2/* c */}")]
    [InlineData("[a,b]", "[a,b]", "[1,\n2]", "[1,\n2]")]
    [InlineData("text\n", "text\n", "other", "other")]
    [InlineData("{\"a\":1}", "{\n  \"a\": 1\n}", "{ \"a\": 2 }", "{ \"a\": 2 }")]
    [InlineData("a\r\nb\nc\r\nd\ne\r\n", "a\nb\nc\nd\ne\n", "b\nc\nd\ne\nf\n", "b\nc\r\nd\ne\r\nf\r\n")]
    public void Saving_changes_only_the_edited_text(string stored, string shown, string written, string saved)
    {
        var draft = ValueDraft.Of(Encoding.UTF8.GetBytes(stored));
        Assert.Equal(shown, draft.Text);
        Assert.Equal(stored, Encoding.UTF8.GetString(draft.ToBytes()!));
        Assert.Equal(saved, Encoding.UTF8.GetString(draft.WithText(written).ToBytes()!));
    }

    [Theory]
    [InlineData("{\n  \"a\": 2\n}", "{\n  \"a\": 1\n}")]
    [InlineData("{\n  \"a\": ${A}\n}", "{\"a\":1}")]
    public void Json_is_compared_indented_only_if_it_returns_to_one_line(string written, string before) =>
        Assert.Equal((before, written), ValueDraft.Of("{\"a\":1}"u8.ToArray()).WithText(written).ComparedWith());

    [Theory]
    [InlineData("\uFEFFa\r\nb\r\n")]
    [InlineData("a\rb")]
    [InlineData("{\"a\":1}")]
    [InlineData("{\"a\": [1, 2]}")]
    public void A_kept_draft_has_its_format_without_its_value(string stored)
    {
        var first = ValueDraft.Of(Encoding.UTF8.GetBytes(stored));
        ValueDraft resumed = new(default, first.Text, isHex: false, key: default, DraftFormat.Parse(first.Format.ToString()));
        Assert.Equal(stored, Encoding.UTF8.GetString(resumed.ToBytes()!));
    }

    [Fact]
    public void A_line_that_the_preview_calls_unchanged_keeps_its_bytes()
    {
        Random random = new(7);
        string[] words = ["a", "b", "c", ""], ends = ["\n", "\r\n", "\r"];
        for (int round = 0; round < 3000; round++)
        {
            string stored = string.Concat(Enumerable.Range(0, random.Next(1, 9)).Select(_ => words[random.Next(4)] + ends[random.Next(3)])) + "z";
            var draft = ValueDraft.Of(Encoding.UTF8.GetBytes(stored));
            List<string> lines = [.. draft.Text.Split('\n')];
            for (int edits = random.Next(1, 4); edits > 0; edits--)
            {
                int at = random.Next(lines.Count);
                lines.RemoveRange(at, at < lines.Count - 1 ? random.Next(2) : 0);
                lines.InsertRange(at, random.GetItems(words, random.Next(2)));
            }

            draft = draft.WithText(string.Join('\n', lines));
            string saved = Encoding.UTF8.GetString(draft.ToBytes()!);
            Assert.Equal(draft.Text, LineEnds.ToLineFeeds(saved));
            (string before, string after) = draft.ComparedWith();
            (string[] oldLines, string[] newLines) = (LinesOf(stored), LinesOf(saved));
            int[] matches = Interpretation.Run(() => LineMatches.Of(TextLines.Of(before), TextLines.Of(after), out _), _ => null!);
            foreach ((int old, int now) in matches.Index().Where(match => match.Item >= 0))
            {
                Assert.Equal((stored, saved, oldLines[old]), (stored, saved, newLines[now]));
            }
        }

        static string[] LinesOf(string text) => Regex.Split(text, @"(?<=\n|\r(?!\n))");
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public void A_large_value_keeps_its_mixed_line_ends_between_two_edits()
    {
        string stored = string.Concat(Enumerable.Range(0, 150_000).Select(line => $"{line}{(line % 3 == 0 ? "\r\n" : "\n")}"));
        var draft = ValueDraft.Of(Encoding.UTF8.GetBytes(stored));
        Assert.True($"new\n{stored}end" == Encoding.UTF8.GetString(draft.WithText($"new\n{draft.Text}end").ToBytes()!));
    }

    [Theory]
    [InlineData("// c\n{\"a\": 1}", "// d\n{\"a\": 2,}", true)]
    [InlineData("// c\n{\"a\": 1}", "// c\n{\"a\" 1}", false)]
    [InlineData("{\"a\": 1}", "{\"a\": 1 /* c */}", false)]
    [InlineData("", "{\"a\": 1 /* c */}", true)]
    public void Comments_in_json_are_an_error_only_if_the_stored_json_has_none(string stored, string written, bool isValid)
    {
        DraftSyntax syntax = ValueDraft.Of(Encoding.UTF8.GetBytes(stored)).WithText(written).ReadSyntax();
        Assert.Equal((isValid, isValid), (syntax.Error is null, syntax.IsCommentedJson));
    }

    [Theory]
    [InlineData("db.yaml", "host: alpha", "host: [alpha", true)]
    [InlineData("README.md", "- one\n- two\n", "- one\n- two\n\nSee the wiki.\n", false)]
    public void The_name_of_the_key_decides_about_the_format(string key, string stored, string written, bool breaks)
    {
        byte[] value = Encoding.UTF8.GetBytes(stored);
        ValueDraft draft = ValueDraft.Of(value, Encoding.UTF8.GetBytes(key)).WithText(written);
        Assert.Equal((breaks, breaks), (draft.ReadSyntax().Error is not null, draft.BreakOf(value) is not null));
    }

    [Theory]
    [InlineData("[db]\nport = 1\n", true)]
    [InlineData("[db]\nhost = db one\n", false)]
    public void A_file_that_only_looks_like_toml_is_not_judged_as_toml(string stored, bool hasError)
    {
        DraftSyntax syntax = ValueDraft.Of(Encoding.UTF8.GetBytes(stored)).WithText("[db]\nhost = db two\n").ReadSyntax();
        Assert.Equal((ValueFormat.Toml, hasError), (syntax.Format, syntax.Error is not null));
    }
}
