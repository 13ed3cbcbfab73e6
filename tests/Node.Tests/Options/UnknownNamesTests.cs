using WebEtcd.Node.Options;
using WebEtcd.Testing;

namespace WebEtcd.Node.Tests.Options;

/// <summary>Misspelled names, and values that --config-file replaces.</summary>
public sealed class UnknownNamesTests
{
    private const string Image = $"{UnusedEtcdData.ImageVariable}=/app ETCD_DATA_DIR={UnusedEtcdData.ImageDataDir}";

    private static readonly Dictionary<string, string?> Nothing = [];

    [Theory]
    [InlineData("root-pasword-file", "root-password-file")]
    [InlineData("backup-continous", "backup-continuous")]
    [InlineData("backupContinuous", "backup-continuous")]
    [InlineData("follow-readonly", "follow-read-only")]
    [InlineData("FOLLOW_READ_OLNY", "follow-read-only")]
    [InlineData("backup-key-fiel", "backup-key-file")]
    [InlineData("backup_keyfile", "backup-key-file")]
    [InlineData("backup-shedule", "backup-schedule")]
    [InlineData("datadir", "data-dir")]
    [InlineData("client-cert-atuh", "client-cert-auth")]
    [InlineData("peer-crl-fil", "peer-crl-file")]
    [InlineData("ui-mask-prefx", "ui-mask-prefix")]
    [InlineData("auto-compaction-retenton", "auto-compaction-retention")]
    [InlineData("audit-lgo", "audit-log")]
    [InlineData("follow-trustd-ca-file", "follow-trusted-ca-file")]
    [InlineData("backup-key", "backup-key-file")]
    public void A_typo_of_a_safety_option_is_refused_in_every_source(string typo, string flag)
    {
        Dictionary<string, string?> values = new() { [typo] = "x" };
        string variable = Flag.EnvironmentName(typo);

        Assert.Contains($"{typo} is no known option; did you mean {flag}?", Assert.Single(Parse("", "", $"{typo}: x").Errors), StringComparison.Ordinal);
        Assert.Contains($"did you mean {flag}?", Assert.Single(NodeOptionsParser.Parse([], Nothing, values).Errors), StringComparison.Ordinal);
        Assert.StartsWith(
            $"{variable} is no known variable; did you mean {Flag.EnvironmentName(flag)}? Correct its name",
            Assert.Single(Parse("", $"{variable}=x").Errors),
            StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("--root-password-file=p", "", "name: a", "Add 'root-password-file: VALUE' to f, or remove --root-password-file.")]
    [InlineData("--backup-key-file=k", "", "backup-key-file: ''", "remove --backup-key-file")]
    [InlineData("--join=http://a:2380", "", "name: a", "remove --join")]
    [InlineData("", "ETCD_FOLOW=http://a:2379", null, "did you mean ETCD_FOLLOW?")]
    [InlineData("--ui=off", "", "name: a", "Add 'ui: off' to f")]
    [InlineData("--auto-compaction-retention=0", "", "name: a", "remove --auto-compaction-retention")]
    [InlineData("--audit-log=a.log", "", "name: a", "remove --audit-log")]
    [InlineData("--notify-url=https://chat/hidden", "", "name: a", "remove --notify-url")]
    [InlineData("--backup-key=k", "", null, "did you mean --backup-key-file?")]
    [InlineData("--peer-ca-file=ca", "", null, "is not a known flag; --help")]
    [InlineData("", "", "peer-transport-security: {ca-file: ca}", "is no known option.")]
    [InlineData("--client-cert-auth", "", "name: a", "Add 'client-cert-auth: true' to f")]
    [InlineData("--auth-token=jwt,priv-key=hidden", "", "name: a", "Add 'auth-token: VALUE' to f")]
    [InlineData("--tls-certificate-lifetime=1h", "", "name: a", "remove --tls-certificate-lifetime")]
    [InlineData("", "ETCD_BACKUP_KEY_FILE=k", "name: a", "or remove ETCD_BACKUP_KEY_FILE.")]
    [InlineData("", "ETCD_BACKUP_KEYFILE=k", "name: a", "Set backup-key-file in f, or remove the variable.")]
    [InlineData("", "ETCD_DATA_DIR=/data", "name: a", "its data is in a.webetcd: move it first")]
    [InlineData("", $"ETCD_DATA_DIR={UnusedEtcdData.ImageDataDir}", "name: a", "remove ETCD_DATA_DIR")]
    [InlineData("", Image + " ETCD_DATA_DIR=/data", "name: a", "remove ETCD_DATA_DIR")]
    [InlineData("", Image + " ETCD_DATADIR=/data", null, $"its data is in {UnusedEtcdData.ImageDataDir}")]
    public void An_ignored_safety_setting_is_refused_with_its_step(string flags, string variables, string? file, string step)
    {
        string error = Assert.Single(Parse(flags, variables, file).Errors);

        Assert.Contains(step, error, StringComparison.Ordinal);
        Assert.DoesNotContain("hidden", error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("--data-dir=/a", "", "data-dir: /b")]
    [InlineData("--ui=off", "", "dashboard: read-only")]
    [InlineData("--data-dir=./a.webetcd/", "", "name: a")]
    [InlineData("--data-dir=", "", "name: a")]
    [InlineData("--cert-file=", "", "name: a")]
    [InlineData("--auth-token=simple", "", "name: a")]
    [InlineData("--tls-certificate-lifetime=48h0m0s", "", "name: a")]
    [InlineData("--allow-insecure-listen", "", "name: a")]
    [InlineData("--log-level=debug", "", "name: a")]
    [InlineData("--auto-compaction-mode=periodic", "", "name: a")]
    [InlineData("--auto-compaction-retention=0", "", "auto-compaction-retention: 8")]
    [InlineData("", "", "peer-ca-file: ca.pem")]
    [InlineData("--backup-dir=b --backup-schedule=1h --backup-keep=3", "ETCD_BACKUP_KEY=k", null)]
    [InlineData("", "ETCD_CLIENT_CERT_AUTH=False", "name: a")]
    [InlineData("", "ETCD_INITIAL_CLUSTER_STATE=new", "name: a")]
    [InlineData("", "ETCD_INITIAL_CLUSTER=a=http://localhost:2380", "name: a")]
    [InlineData("", "ETCD_DATADIR=/a", "data-dir: /b")]
    [InlineData("", "", "data-dir: /b\ndatadir: /a")]
    [InlineData("--data-dir=/b", "ETCD_DATADIR=/a", null)]
    [InlineData("", "ETCD_DATA_DIR=/b ETCD_DATADIR=/a", null)]
    [InlineData("", "ETCD_CLIENT_CERT_ATUH=0", null)]
    public void An_ignored_setting_that_changes_nothing_unsafe_is_a_warning(string flags, string variables, string? file)
    {
        NodeOptionsResult result = Parse(flags, variables, file);

        Assert.Empty(result.Errors);
        Assert.Contains("has no effect", Assert.Single(result.Warnings), StringComparison.Ordinal);
    }

    [Fact]
    public void The_variable_that_can_stop_a_node_is_not_said_to_have_no_effect() =>
        Assert.Equal("ETCD_ROOT_PASSWORD does not enable authentication.", Assert.Single(Parse("", "ETCD_ROOT_PASSWORD=x").Warnings));

    [Theory]
    [InlineData("ETCD_PORT", "2379", ".")]
    [InlineData("ETCD_", "x", ".")]
    [InlineData("ETCD_PEER_CA_FILE", "ca.pem", ".")]
    [InlineData("ETCD_CLIENT_CA_FILE", "ca.pem", ".")]
    [InlineData("ETCD_NMAE", "a", ".")]
    [InlineData("ETCD_SNAPSHOTCOUNT", "", "; did you mean ETCD_SNAPSHOT_COUNT?")]
    public void Other_variables_are_a_warning(string name, string value, string hint)
    {
        NodeOptionsResult result = Parse("", $"{name}={value}");
        Assert.NotNull(result.Options);
        Assert.Equal($"{name} is no known variable and has no effect{hint}", Assert.Single(result.Warnings));
    }

    [Fact]
    public void A_name_that_begins_an_option_which_is_set_is_a_warning()
    {
        NodeOptionsResult result = Parse("--backup-key-file=missing", "ETCD_BACKUP_KEY=k");

        Assert.Contains(result.Warnings, warning => warning.EndsWith("did you mean ETCD_BACKUP_KEY_FILE?", StringComparison.Ordinal));
        Assert.StartsWith("--backup-key-file:", Assert.Single(result.Errors), StringComparison.Ordinal);
    }

    [Fact]
    public void The_manual_lists_the_flags_that_protect_data()
    {
        string[] sections = ["Security", "TLS", "Backups", "Audit log"];
        string page = File.ReadAllText(Path.Combine(SolutionFolder.Path, "docs", "reference", "configuration.md"));
        string list = page.Split("The safety settings are:")[1].ReplaceLineEndings("\n").Split("\n\n")[1];

        // Among the flags of these sections, the list names the exceptions.
        Assert.All(ServerFlags.Flags, flag => Assert.Equal(
            (flag.Name, sections.Contains(flag.Section) != list.Contains($"`{flag.Name}`", StringComparison.Ordinal)),
            (flag.Name, flag.Kind == FlagKind.Safety)));
    }

    [Fact]
    public void A_typo_of_a_CA_file_is_still_refused() => Assert.Single(Parse("", "ETCD_TRUSTD_CA_FILE=ca.pem").Errors);

    [Theory]
    [InlineData(null)]
    [InlineData("name: a")]
    public void The_variables_of_Kubernetes_and_of_the_image_cause_nothing(string? file)
    {
        const string Links = "ETCD_PORT=tcp://10.0.0.1:2379 ETCD_SERVICE_HOST=10.0.0.1 ETCD_SERVICE_PORT=2379 ETCD_SERVICE_PORT_CLIENT=2379 "
            + "ETCD_PORT_2379_TCP=tcp://10.0.0.1:2379 ETCD_PORT_2379_TCP_ADDR=10.0.0.1 ETCD_BACKUP_PORT=tcp://10.0.0.2:80";

        NodeOptionsResult result = Parse("", $"{Links} {Image}", file);

        Assert.Empty(result.Errors.Concat(result.Warnings));
    }

    /// <param name="variables">A later variable replaces an earlier one.</param>
    /// <param name="file">The text of the configuration file; null for none.</param>
    private static NodeOptionsResult Parse(string flags, string variables, string? file = null)
    {
        Dictionary<string, string?> env = [];
        foreach (string[] parts in Words(variables).Select(variable => variable.Split('=', 2)))
        {
            env[parts[0]] = parts[1];
        }

        return NodeOptionsParser.Parse(Words(file is null ? flags : $"--config-file=f {flags}"), env, null, _ => file!);
    }

    private static string[] Words(string text) => text.Split(' ', StringSplitOptions.RemoveEmptyEntries);
}
