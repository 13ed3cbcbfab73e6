using System.Text;
using Bunit;
using WebEtcd.Dashboard.Controls;
using WebEtcd.Logic.Formatting;

namespace WebEtcd.Dashboard.Tests.Formatting;

public sealed class YamlTextTests
{
    private const string Sample = "# what for\nname: web # the app\n\"quoted # key\": 'a # b'\nports:\n  - 80\n  - name: tls\n    port: 443\nscript: |\n  if: then # no comment\n\n  - no item\nlast: http://x/#y\r\n";

    [Theory]
    [InlineData(Sample)]
    [InlineData("- a\n- b\n")]
    [InlineData("---\na: 1\nb:\n  text goes on\n  here\n...\n")]
    [InlineData("a:\r\n  b: 1\r\n")]
    public void Mappings_and_lists_are_recognised(string text)
    {
        byte[] value = Encoding.UTF8.GetBytes(text);
        Assert.True(YamlText.IsYaml(value));
        Assert.Equal(ValueFormat.Yaml, ValueText.Suggest(value));
        Assert.Equal([ValueFormat.Yaml, ValueFormat.Text, ValueFormat.Hex], ValueText.Formats(value));
        Assert.Equal(ValueFormat.Text, ValueText.SuggestForDiff(value));
        Assert.Equal(new ValueText(text, 0, null), ValueText.Of(value, ValueFormat.Yaml, 4096));
    }

    [Theory]
    [InlineData("")]
    [InlineData("plain")]
    [InlineData("note: one line is a sentence")]
    [InlineData("first: a\nand then prose\nsecond: b\n")]
    [InlineData("{\"a\":1,\n\"b\":2}")]
    [InlineData("a: 1\n\tb: 2\n")]
    [InlineData("http://a:1\nhttp://b:2\n")]
    [InlineData("a: 1\nb: \0\n")]
    [InlineData("-----BEGIN X-----\na: b\n")]
    public void Other_texts_are_not(string text)
    {
        byte[] value = Encoding.UTF8.GetBytes(text);
        Assert.False(YamlText.IsYaml(value));
        Assert.NotNull(ValueText.Of(value, ValueFormat.Yaml, 4096).Problem);
    }

    [Fact]
    public void Long_values_are_not_checked() => Assert.False(YamlText.IsYaml(Encoding.UTF8.GetBytes(string.Concat(Enumerable.Repeat("a: 1\n", YamlText.MostBytes)))));
}
