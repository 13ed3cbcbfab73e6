using System.Text;
using WebEtcd.Dashboard.Pages.Keys.Detail;
using WebEtcd.Logic.Formatting;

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
    public void Saving_changes_only_the_edited_text(string stored, string shown, string written, string saved)
    {
        var draft = ValueDraft.Of(Encoding.UTF8.GetBytes(stored));
        Assert.Equal(shown, draft.Text);
        Assert.Equal(stored, Encoding.UTF8.GetString(draft.ToBytes()!));
        Assert.Equal(saved, Encoding.UTF8.GetString(draft.WithText(written).ToBytes()!));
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
