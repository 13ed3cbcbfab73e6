using System.Text;
using Microsoft.Extensions.Configuration;
using WebEtcd.Node.Options;

namespace WebEtcd.Node.Tests.Options;

/// <summary>All notations of values and all encodings of files have the same result, or an error with line and cause.</summary>
public sealed class ConfigFormTests
{
    private static readonly Dictionary<string, string?> NoEnvironment = [];

    [Theory]
    [InlineData("")]
    [InlineData("~")]
    [InlineData("null")]
    public void A_key_without_a_value_is_not_set(string nothing)
    {
        string[] names = [.. ServerFlags.Flags.Select(flag => flag.Name), .. FixedFlags.Flags.Select(flag => flag.Name), "client-transport-security", "peer-transport-security"];
        NodeOptionsResult result = Parse(string.Join('\n', names.Select(name => $"{name}: {nothing}")));
        Assert.Empty(result.Errors);
        Assert.Empty(result.Warnings);
        Assert.Equal(EffectiveText.Of(NodeOptionsParser.Parse([], NoEnvironment).Options!), EffectiveText.Of(result.Options!));
        Assert.DoesNotContain(Flag.Mask, EffectiveText.Of(result.Options!), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("yes", true)]
    [InlineData("on", true)]
    [InlineData("True", true)]
    [InlineData("y", true)]
    [InlineData("no", false)]
    [InlineData("OFF", false)]
    [InlineData("n", false)]
    public void Switches_accept_all_words_of_YAML(string word, bool expected) => Assert.Equal(expected, Good("strict-reconfig-check: " + word).Cluster.StrictReconfigCheck);

    [Theory]
    [InlineData("8e9")]
    [InlineData("8.0e+9")]
    [InlineData("8_000_000_000")]
    [InlineData("0x1DCD65000")]
    [InlineData("'8000000000'")]
    public void Numbers_accept_all_forms_of_YAML(string number) => Assert.Equal(8_000_000_000, Good("quota-backend-bytes: " + number).Storage.QuotaBackendBytes);

    [Theory]
    [InlineData("5000000000")]
    [InlineData("5e9")]
    [InlineData("5s")]
    public void A_duration_without_a_unit_is_in_nanoseconds(string duration) =>
        Assert.Equal(TimeSpan.FromSeconds(5), Good("watch-progress-notify-interval: " + duration).Watch.ProgressNotifyInterval);

    [Fact]
    public void Empty_texts_mean_the_default_where_etcd_takes_them()
    {
        NodeOptions options = Good("auto-compaction-mode: ''\nlog-level: \"\"\ntls-min-version: ''\nlog-outputs: []\nauto-compaction-retention: ''");
        Assert.Equal((CompactionMode.Periodic, TimeSpan.FromHours(1)), (options.Compaction.Mode, options.Compaction.RetentionPeriod));
        Assert.Equal(["default"], options.Log.Outputs);
        Assert.Contains("must not be empty", Assert.Single(Parse("name: ''").Errors), StringComparison.Ordinal);
    }

    [Fact]
    public void Lists_may_go_over_several_lines_and_names_may_be_in_capitals()
    {
        NodeOptions options = Good("Name: m\ncors: [\n  http://a,\n  http://b\n]\nhost-whitelist:\n- a\n-\n- b\ninitial-cluster: >-\n  m=http://localhost:2380,\n  n=http://localhost:2381\n");
        Assert.Equal(("m", 2), (options.Member.Name, options.Cluster.InitialCluster.Count));
        Assert.Equal(["http://a", "http://b", "a", "b"], options.Security.CorsOrigins.Concat(options.Security.HostWhitelist));
    }

    [Fact]
    public void A_file_means_the_same_however_an_editor_saves_it()
    {
        const string Text = "# größe\nname: m1\nclient-transport-security:\n  auto-tls: true\nlisten-client-urls: https://127.0.0.1:5\nadvertise-client-urls: https://127.0.0.1:5\n";
        Encoding[] encodings = [new UTF8Encoding(false), new UTF8Encoding(true), Encoding.Unicode, Encoding.BigEndianUnicode, new UnicodeEncoding(false, false), new UnicodeEncoding(true, false), Encoding.UTF32];
        foreach (Encoding encoding in encodings)
        {
            foreach (string text in new[] { Text, Text.ReplaceLineEndings("\r\n"), Text.ReplaceLineEndings("\r") })
            {
                string read = ConfigText.Decode([.. encoding.GetPreamble(), .. encoding.GetBytes(text)]);
                Assert.Equal(("m1", true), (Good(read).Member.Name, Good(read).ClientTls.Auto));
            }
        }
    }

    [Fact]
    public void A_tab_and_a_foreign_encoding_are_named_with_their_line()
    {
        Assert.Equal("--config-file f: line 3: The line begins with a tab, but YAML is indented with spaces only.", Assert.Single(Parse("name: a\nclient-transport-security:\n\tauto-tls: true").Errors));
        Assert.Equal("b", Good("data-dir:\tb").Storage.DataDir);
        string latin = ConfigText.Decode(Encoding.Latin1.GetBytes("log-level: info\nname: größe"));
        Assert.Equal("--config-file f: line 2: name has characters that are not UTF-8; save the file as UTF-8.", Assert.Single(Parse(latin).Errors));
    }

    [Theory]
    [InlineData("nmae: x", "line 1: nmae is no known option and has no effect; did you mean name?")]
    [InlineData("of-a-later-release: {a: b}", "line 1: of-a-later-release is no known option and has no effect.")]
    [InlineData("enable-pprof: true", "line 1: enable-pprof: There is no /debug/pprof, so it has no effect")]
    public void Options_without_effect_are_a_warning(string text, string warning)
    {
        NodeOptionsResult result = Parse(text);
        Assert.NotNull(result.Options);
        Assert.Contains(warning, Assert.Single(result.Warnings), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("client-cert-atuh: true", "did you mean client-cert-auth?")]
    [InlineData("client-transport-security:\n  ca-file: /ca", "line 2: ca-file is no known option")]
    [InlineData("ui-mask-prefixes: /secret", "did you mean ui-mask-prefix?")]
    [InlineData("data-dri: /d", "did you mean data-dir?")]
    [InlineData("name: {first: a}", "line 1: name must have a value, not names of its own")]
    [InlineData("client-transport-security: yes", "line 1: client-transport-security must have names and values below it")]
    public void Misspelled_critical_options_are_an_error(string text, string reason) => Assert.Contains(reason, Assert.Single(Parse(text).Errors), StringComparison.Ordinal);

    [Fact]
    public void A_repeated_mask_adds_to_the_list_and_other_flags_keep_their_last_value()
    {
        string[] args = ["--ui-mask-prefix=/a/,/b/", "--name=first", "--ui-mask-prefix", "/c/", "--name=last"];
        NodeOptions options = NodeOptionsParser.Parse(args, NoEnvironment).Options!;
        Assert.Equal(["/a/", "/b/", "/c/"], options.Dashboard.MaskedPrefixes);
        Assert.Equal("last", options.Member.Name);
    }

    [Fact]
    public void Settings_are_read_by_the_rules_of_the_file()
    {
        const string Json = """
            {"WebEtcd": {"ui-mask-prefix": ["/secrets/", "/keys/"], "pre-vote": false, "quota-backend-bytes": 8e9, "name": null, "log-outputs": [],
              "client-transport-security": {"auto-tls": true}, "listen-client-urls": "https://127.0.0.1:5", "advertise-client-urls": ["https://127.0.0.1:5"], "nmae": "x"}}
            """;
        IConfiguration configuration = new ConfigurationBuilder().AddJsonStream(new MemoryStream(Encoding.UTF8.GetBytes(Json))).Build();
        NodeOptionsResult result = NodeOptionsParser.Parse([], NoEnvironment, NodeSettings.Read(configuration));
        Assert.Empty(result.Errors);
        Assert.Equal("appsettings.json WebEtcd:nmae is no known option and has no effect; did you mean name?", Assert.Single(result.Warnings));
        NodeOptions options = result.Options!;
        Assert.Equal(["/secrets/", "/keys/"], options.Dashboard.MaskedPrefixes);
        Assert.Equal((false, 8_000_000_000, "default", true), (options.Raft.PreVote, options.Storage.QuotaBackendBytes, options.Member.Name, options.ClientTls.Auto));
        Assert.Equal(["default"], options.Log.Outputs);
    }

    [Theory]
    [InlineData("<<: {name: a, max-txn-ops: 7}")]
    [InlineData("name: a\n<<: {name: b, max-txn-ops: 7}")]
    [InlineData("<<: [{name: a}, {name: b, max-txn-ops: 7}]")]
    [InlineData("first: &1 {name: b, max-txn-ops: 7}\nsecond: &2 {<<: *1, name: a}\n<<: *2")]
    public void Merged_names_count_unless_the_file_sets_them(string text)
    {
        NodeOptions options = Good(text);
        Assert.Equal(("a", 7), (options.Member.Name, options.Limits.MaxTxnOps));
    }

    [Fact]
    public void One_section_can_merge_the_other()
    {
        NodeOptions options = Good("""
            listen-client-urls: https://127.0.0.1:5
            advertise-client-urls: https://127.0.0.1:5
            client-transport-security: &tls
              auto-tls: true
            peer-transport-security:
              <<: *tls
            """);
        Assert.True(options.PeerTls.Auto);
    }

    [Fact]
    public void A_merge_of_a_single_value_is_refused() =>
        Assert.Contains("line 2: << must merge names and values", Assert.Single(Parse("name: a\n<<: 5").Errors), StringComparison.Ordinal);

    private static NodeOptions Good(string text)
    {
        NodeOptionsResult result = Parse(text);
        Assert.Empty(result.Errors);
        return result.Options!;
    }

    private static NodeOptionsResult Parse(string text) => NodeOptionsParser.Parse(["--config-file=f"], NoEnvironment, null, _ => text);
}
