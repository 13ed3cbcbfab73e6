namespace WebEtcd.Cli.Tests;

public sealed class DoctorOptionsTests
{
    [Fact]
    public void Arguments_choose_members_and_a_file()
    {
        var options = DoctorOptions.Parse(["--endpoints", "https://a:1, b:2", "--bundle=help.zip", "--login", "root:x", "--cacert", "ca", "--cert=c", "--key", "k"]);
        Assert.Empty(options.Errors);
        Assert.Equal(["https://a:1/", "https://b:2/"], options.Members.Select(endpoint => endpoint.ToString()));
        Assert.Equal(("help.zip", "root:x"), (options.BundleFile, options.Login));
        Assert.Equal(new ClientTls("ca", "c", "k"), options.Tls);
    }

    [Theory]
    [InlineData("--node", "--node is not a known flag; --help lists them.")]
    [InlineData("--cert=c", "--cert and --key-file go together.")]
    [InlineData("--bundle", "--bundle needs a value.")]
    [InlineData("--bundle=", "--bundle '': must not be empty.")]
    [InlineData("--endpoints=ftp://a", "--endpoints 'ftp://a': must be client URLs like http://127.0.0.1:2379.")]
    public void A_wrong_argument_is_named(string argument, string error) => Assert.Equal([error], DoctorOptions.Parse([argument]).Errors);
}
