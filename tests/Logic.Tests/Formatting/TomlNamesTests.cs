using WebEtcd.Logic.Formatting;

namespace WebEtcd.Logic.Tests.Formatting;

/// <summary>In the texts, a semicolon stands for a line break.</summary>
public sealed class TomlNamesTests
{
    [Theory]
    [InlineData("a=1;A=2;'a '=3;'a.b'=4")]
    [InlineData("a.b=1;a.c=2;a.d.e=3")]
    [InlineData("a=1;[b];a=1;[c];a=1")]
    [InlineData("[a.b];[a];c=1")]
    [InlineData("[a];[a.b];[a.c]")]
    [InlineData("[a];b.c=1;[a.b.d]")]
    [InlineData("[a.b.c];[a];b.d=1")]
    [InlineData("[[a]];b=1;[a.c];[[a]];b=2;[a.c]")]
    [InlineData("[[a]];[[a.b]];c=1;[[a.b]];c=1;[[a]];[a.b]")]
    [InlineData("a=[{b=1},{b=2},[{b=3}]];b={a=1,b={a=2}}")]
    public void Each_name_is_defined_once(string text) => Assert.Null(Check(text));

    [Theory]
    [InlineData("a=1;b=2;\"\\u0061\"=3;b=4", "a", 1, 3)]
    [InlineData("a=1;a.b=2", "a", 1, 2)]
    [InlineData("a.b=1;a=2", "a", 1, 2)]
    [InlineData("a.b=1;a.'b'=2", "b", 1, 2)]
    [InlineData("a.b=1;[a]", "a", 1, 2)]
    [InlineData("[a];[b];[a]", "a", 1, 3)]
    [InlineData("[a.b];[a];[a]", "a", 2, 3)]
    [InlineData("[a.b];[a];b=1", "b", 1, 3)]
    [InlineData("[a.b];[a];b.c=1", "b", 1, 3)]
    [InlineData("[a.b];[[a]]", "a", 1, 2)]
    [InlineData("[a];[[a]]", "a", 1, 2)]
    [InlineData("[[a]];[a]", "a", 1, 2)]
    [InlineData("[[a]];[[a]];b=1;[a.b]", "b", 3, 4)]
    [InlineData("[[a.b]];[a];b.c=1", "b", 1, 3)]
    [InlineData("a=[];[[a]]", "a", 1, 2)]
    [InlineData("a={};[a.b]", "a", 1, 2)]
    [InlineData("a={b=1};a.c=2", "a", 1, 2)]
    [InlineData("a=[1,;[{b=1,b=2}]]", "b", 2, 2)]
    public void The_first_repetition_is_an_error(string text, string name, int firstLine, int line) =>
        Assert.Equal(new TextProblem(line, $"The name “{name}” is already defined in line {firstLine}."), Check(text));

    [Theory]
    [InlineData(60, "The name “aaa")]
    [InlineData(61, "This name is")]
    public void A_long_name_is_not_quoted(int length, string start) =>
        Assert.StartsWith(start, Check(string.Concat(Enumerable.Repeat(new string('a', length) + "=1;", 2)))!.Message);

    private static TextProblem? Check(string text) => DraftCheck.Of(text.Replace(';', '\n'), ValueFormat.Toml);
}
