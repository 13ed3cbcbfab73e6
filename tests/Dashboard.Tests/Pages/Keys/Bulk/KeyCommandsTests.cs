using System.Diagnostics;
using System.Text;
using WebEtcd.Dashboard.Navigation;
using WebEtcd.Dashboard.Pages.Keys.Bulk;
using WebEtcd.Logic.Formatting;

namespace WebEtcd.Dashboard.Tests.Pages.Keys.Bulk;

public sealed class KeyCommandsTests
{
    [Theory]
    [InlineData("/config/app", "/config/app")]
    [InlineData("", "''")]
    [InlineData("a b;$HOME`x`", "'a b;$HOME`x`'")]
    [InlineData("it's", @"'it'\''s'")]
    [InlineData("a\n1", @"$'a\0121'")]
    public void Commands_quote_keys_as_one_word(string key, string expected) => Assert.Equal(expected, ShellText.Quote(key));

    [Fact]
    public void A_key_with_a_zero_byte_has_no_etcdctl_command() => Assert.Null(ShellText.Quote([1, 0]));

    [Fact]
    public async Task A_shell_decodes_quoted_keys_to_the_same_bytes()
    {
        Assert.SkipUnless(File.Exists("/bin/bash"), "There is no bash here.");
        Random random = new(1);
        byte[][] keys = [.. Enumerable.Range(0, 200).Select(_ => Enumerable.Range(0, random.Next(12)).Select(_ => (byte)(random.Next(2) == 0 ? random.Next(1, 256) : "'\"\\$`! \n1a"[random.Next(10)])).ToArray())];
        using Process bash = Process.Start(new ProcessStartInfo("/bin/bash", ["--norc", "-s"]) { RedirectStandardInput = true, RedirectStandardOutput = true, StandardOutputEncoding = Encoding.Latin1 })!;
        Task<string> output = bash.StandardOutput.ReadToEndAsync(TestContext.Current.CancellationToken);
        foreach (byte[] key in keys)
        {
            await bash.StandardInput.WriteAsync($"printf '%s\\0' {ShellText.Quote(key)}\n");
        }

        bash.StandardInput.Close();
        Assert.Equal(keys.Select(Convert.ToHexString), (await output).Split('\0')[..^1].Select(word => Convert.ToHexString(Encoding.Latin1.GetBytes(word))));
    }

    [Fact]
    public void Folders_and_keys_have_a_link_and_commands()
    {
        var folder = KeysAddress.Parse("ui/keys?prefix=/config/&rev=5");
        KeyCommands key = new(folder);
        ClientCommands commands = new(new Uri("http://node:2379/"), user: null);
        Assert.Equal("http://node:2379/ui/keys?prefix=/config/&rev=5", key.Link(commands));
        Assert.Equal("curl 'http://node:2379/api/v1/keys?key=/config/&prefix&revision=5'", key.Curl(commands));
        Assert.Equal("etcdctl --endpoints=http://node:2379 get --prefix --rev=5 -- /config/", key.Etcdctl(commands));

        key = new KeyCommands(folder.At(0).Select("/config/a b"u8.ToArray()));
        commands = new ClientCommands(new Uri("https://proxy/etcd/"), "ann o'n");
        Assert.StartsWith("https://proxy:443/etcd/ui/keys?", key.Link(commands), StringComparison.Ordinal);
        Assert.Equal(@"curl -u 'ann o'\''n' 'https://proxy:443/etcd/api/v1/keys?key=/config/a%20b'", key.Curl(commands));
        Assert.Equal(@"etcdctl --endpoints=https://proxy:443 --user='ann o'\''n' get -- '/config/a b'", key.Etcdctl(commands));
    }

    [Theory]
    [InlineData("", "keys")]
    [InlineData("a..b/{c}?#%", "keys/a..b/%7Bc%7D%3F%23%25")]
    [InlineData("a/../b", "keys?key=a/../b")]
    [InlineData("a/b/", "keys/a/b/")]
    [InlineData("/a", "keys?key=/a")]
    [InlineData("a//b", "keys?key=a//b")]
    [InlineData(".", "keys?key=.")]
    [InlineData("a\0+", "keys?key=a%00%2B")]
    public void A_key_that_a_path_would_change_goes_into_the_query(string key, string path) =>
        Assert.Equal(path, ClientCommands.PathOf("keys", System.Text.Encoding.UTF8.GetBytes(key)));
}
