using WebEtcd.Cli.Folders;
using WebEtcd.Shared.Values;
using static WebEtcd.Cli.Tests.ScriptedMember;

namespace WebEtcd.Cli.Tests;

public sealed class ConnectionVariablesTests
{
    private const string Withheld = "The credentials of the variables are not used, because WEBETCD_ENDPOINTS does not list all of --endpoints.";

    /// <param name="text">Pairs of NAME=VALUE, separated by spaces.</param>
    internal static Func<string, string?> VariablesOf(string text, string prefix = "WEBETCD_") =>
        text.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(pair => pair.Split('=', 2))
            .ToDictionary(pair => prefix + pair[0], string? (pair) => pair[1]).GetValueOrDefault;

    [Theory]
    [InlineData("ENDPOINTS=a:1,b:2 TOKEN=t", "", "http://a:1,http://b:2 token:t")]
    [InlineData("ENDPOINTS=a:1 CACERT=ca CERT=c KEY_FILE=k LOGIN=ann:p", "", "https://a:1 ann:p ca c k")]
    [InlineData("TOKEN=t\n LOGIN=ann", "", "http://127.0.0.1:2379 token:t")]
    [InlineData("TOKEN= LOGIN=ann CACERT=", "", "http://127.0.0.1:2379 ann")]
    [InlineData("TOKEN=t LOGIN=ann", "--login bob", "http://127.0.0.1:2379 bob")]
    [InlineData("TOKEN=t LOGIN=ann", "--password p", "http://127.0.0.1:2379 ann:p")]
    [InlineData("CACERT=ca CERT=c KEY_FILE=k", "--cacert ca2 --cert c2 --key-file k2", "https://127.0.0.1:2379 ca2 c2 k2")]
    [InlineData("TOKEN=t", "--endpoints x:1", "http://x:1 token:t")]
    [InlineData("ENDPOINTS=a:1,b:2 TOKEN=t", "--endpoints http://B:2/", "http://b:2 token:t")]
    [InlineData("ENDPOINTS=a:1,b:2 TOKEN=t", "--endpoints b:2,x:1", "http://b:2,http://x:1 " + Withheld)]
    [InlineData("ENDPOINTS=https://a:1 LOGIN=ann:p", "--endpoints a:1", "http://a:1 " + Withheld)]
    [InlineData("ENDPOINTS=a:1 CACERT=ca CERT=c KEY_FILE=k", "--endpoints x:1", "https://x:1 ca " + Withheld)]
    [InlineData("ENDPOINTS=a:1 TOKEN=t", "--endpoints x:1 --login bob", "http://x:1 bob")]
    [InlineData("ENDPOINTS= TOKEN=t", "--endpoints x:1", "http://x:1 " + Withheld)]
    [InlineData("ENDPOINTS=", "", "WEBETCD_ENDPOINTS must not be empty.")]
    [InlineData("ENDPOINTS=ftp://a", "", "WEBETCD_ENDPOINTS must be client URLs like http://127.0.0.1:2379.")]
    [InlineData("TOKEN=a\tb", "", "WEBETCD_TOKEN is not a token: it has a space or another character that tokens lack.")]
    [InlineData("CERT=c", "", "--cert and --key-file go together.")]
    public void Flags_win_and_credentials_stay_with_their_endpoints(string settings, string line, string expected)
    {
        string[] args = line.Split(' ', StringSplitOptions.RemoveEmptyEntries);
        Func<string, string?> variables = VariablesOf(settings);
        Terminal terminal = new(TextWriter.Null, TextWriter.Null) { Variables = variables };

        Assert.Equal(expected, Describe(DoctorOptions.Parse(args, variables)));
        Assert.Equal(expected, Describe(ChangesOptions.Parse(args, DateTimeOffset.UnixEpoch, variables: variables)));
        Assert.Equal(expected, Describe(FolderOptions.Parse(FolderAction.Diff, ["d", "f", .. args], terminal)));
    }

    [Fact]
    public void A_certificate_of_a_variable_does_not_turn_the_filter_for_a_key_into_a_file()
    {
        var options = ChangesOptions.Parse(["--key", "shop/a"], DateTimeOffset.UnixEpoch, variables: VariablesOf("CERT=c KEY_FILE=k"));

        Assert.Equal(("shop/a", "k"), (options.Query["key"], options.Tls.KeyFile));
    }

    [Theory]
    [InlineData("--data-dir=d")]
    [InlineData("--backup-dir=b")]
    public void Doctor_with_files_ignores_the_variables(string flag)
    {
        var options = DoctorOptions.Parse([flag], VariablesOf("ENDPOINTS=a:1 TOKEN=t CACERT=ca"));

        Assert.Equal("http://127.0.0.1:2379", Describe(options));
        Assert.False(options.HasEndpoints);
    }

    [Fact]
    public async Task Doctor_sends_the_token_and_lets_etcdctl_ask_for_a_password()
    {
        await using ScriptedMember member = (await StartAsync()).On("findings", Problem(403, "permission_denied"));
        Func<string, string?> variables = VariablesOf($"ENDPOINTS={member.Url} TOKEN=t");

        await DoctorCommand.RunAsync([], TextWriter.Null, TextWriter.Null, variables: variables);

        Assert.Equal("Bearer t", member.Seen("findings")[0].Headers["Authorization"]);
        Assert.Equal(["--user=root"], DoctorOptions.Parse([], variables).EtcdctlFlags);
    }

    private static string Describe<T>(ClientOptions<T> options)
        where T : ClientOptions<T>
    {
        string?[] values =
        [
            string.Join(',', UrlText.Of(options.Members)), options.Login, options.Token is null ? null : $"token:{options.Token}",
            options.Tls.AuthorityFile, options.Tls.CertificateFile, options.Tls.KeyFile, .. options.Warnings,
        ];
        return string.Join(' ', options.Errors.Count > 0 ? options.Errors : values.OfType<string>());
    }
}
