using WebEtcd.Node.Options;

namespace WebEtcd.Node.Tests.Options;

public sealed class UnknownNamesTests
{
    private static readonly Dictionary<string, string?> Nothing = [];

    [Theory]
    [InlineData("root-pasword-file", "root-password-file")]
    [InlineData("backup-continous", "backup-continuous")]
    [InlineData("backupContinuous", "backup-continuous")]
    [InlineData("follow-readonly", "follow-read-only")]
    [InlineData("FOLLOW_READ_OLNY", "follow-read-only")]
    [InlineData("gaurd-data-dir", "guard-data-dir")]
    [InlineData("backup-key-fiel", "backup-key-file")]
    [InlineData("backup_keyfile", "backup-key-file")]
    public void A_typo_of_a_protecting_option_is_refused_in_every_source(string typo, string flag)
    {
        Dictionary<string, string?> values = new() { [typo] = "x", ["backup-continuous"] = "true", ["backup-dir"] = "b" };

        Assert.EndsWith($"{typo} is no known option; did you mean {flag}?", Assert.Single(FromFile(values).Errors), StringComparison.Ordinal);
        Assert.EndsWith($"did you mean {flag}?", Assert.Single(FromSettings(values).Errors), StringComparison.Ordinal);
        Assert.Equal(
            $"{Flag.EnvironmentName(typo)} is no known variable; did you mean {Flag.EnvironmentName(flag)}?",
            Assert.Single(FromVariables(values).Errors));
    }

    [Fact]
    public void A_typo_of_the_backup_key_that_earlier_releases_accept_warns_of_its_effect()
    {
        Dictionary<string, string?> values = new() { ["backup-key-fiel"] = "x", ["backup-schedule"] = "6h", ["backup-dir"] = "b" };
        Assert.All([FromFile(values), FromSettings(values), FromVariables(values)], result =>
        {
            Assert.NotNull(result.Options);
            Assert.Contains("so backups are not encrypted; did you mean", Assert.Single(result.Warnings), StringComparison.Ordinal);
        });
    }

    [Theory]
    [InlineData("ETCD_ROOT_PASSWORD", "x", ".")]
    [InlineData("ETCD_PORT", "tcp://10.0.0.1:2379", ".")]
    [InlineData("ETCD_", "x", ".")]
    [InlineData("ETCD_ROOT_PASWORD_FILE", "", "; did you mean ETCD_ROOT_PASSWORD_FILE?")]
    [InlineData("ETCD_CLIENT_CERT_ATUH", "true", "; did you mean ETCD_CLIENT_CERT_AUTH?")]
    [InlineData("ETCD_BACKUP_KEY_FIEL", "x", "; did you mean ETCD_BACKUP_KEY_FILE?")]
    public void Other_variables_are_a_warning(string name, string value, string hint)
    {
        NodeOptionsResult result = NodeOptionsParser.Parse([], new Dictionary<string, string?> { [name] = value });
        Assert.NotNull(result.Options);
        Assert.Equal($"{name} is no known variable and has no effect{hint}", Assert.Single(result.Warnings));
    }

    [Fact]
    public void No_variable_is_refused_if_a_file_replaces_the_variables()
    {
        Dictionary<string, string?> env = new() { ["ETCD_ROOT_PASWORD_FILE"] = "x" };
        Assert.NotNull(NodeOptionsParser.Parse(["--config-file=f"], env, null, _ => "name: a").Options);
    }

    private static NodeOptionsResult FromFile(Dictionary<string, string?> values) =>
        NodeOptionsParser.Parse(["--config-file=f"], Nothing, null, _ => string.Join('\n', values.Select(pair => $"{pair.Key}: {pair.Value}")));

    private static NodeOptionsResult FromSettings(Dictionary<string, string?> values) => NodeOptionsParser.Parse([], Nothing, values);

    private static NodeOptionsResult FromVariables(Dictionary<string, string?> values) =>
        NodeOptionsParser.Parse([], values.ToDictionary(pair => Flag.EnvironmentName(pair.Key), pair => pair.Value));
}
