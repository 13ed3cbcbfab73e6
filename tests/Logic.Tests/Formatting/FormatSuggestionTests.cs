using System.Text;
using WebEtcd.Logic.Formatting;

namespace WebEtcd.Logic.Tests.Formatting;

public sealed class FormatSuggestionTests
{
    [Theory]
    [InlineData("[server]\nport = 80\n", ValueFormat.Toml)]
    [InlineData("a = 1\nb = \"x\" # why\nlist = [\n  1,\n  2,\n]\n", ValueFormat.Toml)]
    [InlineData("[server]\nhosts = [\"a\", \"b\"]\n", ValueFormat.Toml)]
    [InlineData("\uFEFF\r\n[[server]] # first\r\nport = 80\r\n[other]", ValueFormat.Toml)]
    [InlineData("[hosts.\"https://a:1\".'b/c']\nports = [1]", ValueFormat.Toml)]
    [InlineData("[server]\nheaders = [\n  \"Accept: all\",\n]", ValueFormat.Toml)]
    [InlineData("[first]\n[second]", ValueFormat.Text)]
    [InlineData("[[1]\n, \"a=b\"]", ValueFormat.Json)]
    [InlineData("[1]\n// a = [2]", ValueFormat.Json)]
    [InlineData("[\n\"a=1\" 2]", ValueFormat.Json)]
    [InlineData("A=1\nB=some text\n", ValueFormat.Text)]
    [InlineData("x = y", ValueFormat.Text)]
    [InlineData("<?xml version=\"1.0\"?>\n<a b=\"c\">d</a>\n", ValueFormat.Xml)]
    [InlineData("<a><b></a>", ValueFormat.Text)]
    [InlineData("<a> and </b>", ValueFormat.Text)]
    [InlineData("[1, 2]", ValueFormat.Json)]
    [InlineData("{\"apiVersion\":\"v1\",\"kind\":\"Pod\",\"metadata\":{\"name\":\"somebody's own\"}}", ValueFormat.Json)]
    [InlineData("{\"apiVersion\":\"example.com/v1\",\"kind\":\"Thing\",\"metadata\":{\"name\":\"x\",\"uid\":\"5e1f\"}}", ValueFormat.Kubernetes)]
    public void Formats_are_recognized(string text, ValueFormat format) => Assert.Equal(format, ValueText.Suggest(Encoding.UTF8.GetBytes(text)));

    [Fact]
    public void TOML_that_is_too_long_to_check_is_no_JSON() =>
        Assert.Equal(ValueFormat.Text, ValueText.Suggest(Encoding.UTF8.GetBytes($"[server]\nhosts = ['{new string('a', 200_000)}']")));

    [Fact]
    public void Only_raster_images_count_as_images()
    {
        Assert.Equal(ValueFormat.Image, ValueText.Suggest(new byte[] { 0x89, 0x50, 0x4e, 0x47, 0x0d, 0x0a, 0x1a, 0x0a, 0 }));
        Assert.Equal(ValueFormat.Xml, ValueText.Suggest("<svg xmlns=\"http://www.w3.org/2000/svg\"><script>alert(1)</script></svg>"u8.ToArray()));
    }
}
