using System.Text;
using WebEtcd.Logic.Formatting;
using WebEtcd.Logic.Runs;

namespace WebEtcd.Logic.Tests.Runs;

public sealed class TargetFolderTests
{
    [Theory]
    [InlineData("", "")]
    [InlineData("/", "/")]
    [InlineData("/mail", "/mail/")]
    [InlineData("/mail/", "/mail/")]
    [InlineData("mail", "mail/")]
    [InlineData(@"/m\x2f", "/m/")]
    public void A_folder_ends_with_a_slash(string text, string folder)
    {
        Assert.Equal(folder, KeyText.Format(TargetFolder.TryParse(text, out string? problem)));
        Assert.Null(problem);
    }

    [Fact]
    public void An_invalid_escape_is_not_a_folder()
    {
        Assert.Null(TargetFolder.TryParse(@"\q", out string? problem));
        Assert.NotNull(problem);
    }

    [Theory]
    [InlineData("/b/", "/a/x|/y", true, "/b/a/x|/b/y")]
    [InlineData("/b/", "/a/x|top", true, "/b/a/x|/b/top")]
    [InlineData("/b/", "/a|a", true, "/b//a|/b/a")]
    [InlineData("/b/", "/x|y", false, "/b//x|/b/y")]
    [InlineData("/b/", "/x|/y", false, "/b//x|/b//y")]
    [InlineData("", "/a/x|top", true, "/a/x|top")]
    public void Only_a_full_key_loses_its_first_slash_unless_two_keys_would_collide(string folder, string names, bool areWhole, string expected) =>
        Assert.Equal(expected.Split('|'), TargetFolder.Join(Encoding.UTF8.GetBytes(folder), [.. names.Split('|').Select(Encoding.UTF8.GetBytes)], areWhole).Select(name => KeyText.Format(name)));
}
