namespace WebEtcd.Cli.Tests;

public sealed class CommandListTests
{
    [Theory]
    [InlineData("doctro", " Did you mean 'webetcd doctor'?")]
    [InlineData("aply", " Did you mean 'webetcd apply'?")]
    [InlineData("version", " Did you mean 'webetcd --version'?")]
    [InlineData("get", " Use 'etcdctl get', which works with WebEtcd.")]
    [InlineData("put", " Use 'etcdctl put', which works with WebEtcd.")]
    [InlineData("del", " Use 'etcdctl del', which works with WebEtcd.")]
    [InlineData("watch", " Use 'etcdctl watch', which works with WebEtcd.")]
    [InlineData("xyzzy", "")]
    public async Task An_unknown_word_gets_advice_and_the_list(string word, string advice)
    {
        using PrintedText errors = new();

        Assert.Equal(2, await CommandList.RefuseAsync(word, errors));

        Assert.Equal($"webetcd: '{word}' is not a command.{advice}", errors.Lines[0]);
        Assert.All(CommandList.Names, name => Assert.Single(errors.Lines, line => line.StartsWith($"  {name} ", StringComparison.Ordinal)));
    }

    [Theory]
    [InlineData("TERM=xterm", true)]
    [InlineData("WT_SESSION=1", true)]
    [InlineData("TERM=xterm NO_COLOR=", true)]
    [InlineData("TERM=xterm NO_COLOR=1", false)]
    [InlineData("TERM=dumb", false)]
    [InlineData("", false)]
    public void Colours_need_a_terminal_that_has_them(string variables, bool expected) =>
        Assert.Equal(expected, Terminal.AllowsColors(ConnectionVariablesTests.VariablesOf(variables, prefix: "")));
}
