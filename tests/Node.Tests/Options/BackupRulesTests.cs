using WebEtcd.Node.Options;

namespace WebEtcd.Node.Tests.Options;

public sealed class BackupRulesTests
{
    [Theory]
    [InlineData("--backup-dir=backups", null)]
    [InlineData("--backup-dir=s3://bucket", null)]
    [InlineData("--backup-dir=s3://bucket/a/b/", null)]
    [InlineData("--backup-s3-endpoint=http://127.0.0.1:9000", null)]
    [InlineData("--backup-schedule=6h", "--backup-schedule needs --backup-dir")]
    [InlineData("--backup-dir=backups --backup-keep=7", "--backup-keep is given, but nothing saves backups")]
    [InlineData("--backup-dir=backups --backup-keep=28 --backup-schedule=6h", null)]
    [InlineData("--backup-dir=backups --backup-keep=28 --backup-continuous", null)]
    [InlineData("--backup-dir=s3://", "--backup-dir must be a path, or like s3://bucket/folder")]
    [InlineData("--backup-dir=s3://id:hidden@bucket/a", "--backup-dir must be a path, or like s3://bucket/folder")]
    [InlineData("--backup-s3-endpoint=https://id:hidden@store:9000", "--backup-s3-endpoint must be a URL")]
    [InlineData("--backup-s3-endpoint=store:9000", "--backup-s3-endpoint must be a URL")]
    [InlineData("--backup-s3-endpoint=https://store/bucket", "--backup-s3-endpoint must be a URL")]
    [InlineData("--backup-key-file=no/such/file", "--backup-key-file: Could not find")]
    public void Places_and_keys_are_checked_at_the_start(string flags, string? error)
    {
        string[] errors = [.. NodeOptionsParser.Parse(flags.Split(' '), new Dictionary<string, string?>()).Errors];
        Assert.Equal(error is null ? 0 : 1, errors.Length);
        Assert.All(errors, told => Assert.StartsWith(error!, told, StringComparison.Ordinal));
        Assert.DoesNotContain("hidden", string.Concat(errors), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("AWS_ENDPOINT_URL", "http://hidden", "--backup-dir=s3://bucket", true)]
    [InlineData("AWS_ENDPOINT_URL_S3", "http://hidden", "--backup-dir=s3://bucket", true)]
    [InlineData("AWS_ENDPOINT_URL", "", "--backup-dir=s3://bucket", false)]
    [InlineData("AWS_ENDPOINT_URL_SQS", "http://hidden", "--backup-dir=s3://bucket", false)]
    [InlineData("AWS_ENDPOINT_URL", "http://hidden", "--backup-dir=backups", false)]
    [InlineData("AWS_ENDPOINT_URL", "http://hidden", "--backup-dir=s3://bucket --backup-s3-endpoint=http://127.0.0.1:9000", false)]
    public void An_endpoint_in_the_environment_is_not_ignored(string variable, string value, string flags, bool isRefused)
    {
        IReadOnlyList<string> errors = NodeOptionsParser.Parse(flags.Split(' '), new Dictionary<string, string?> { [variable] = value }).Errors;

        Assert.Equal(isRefused ? 1 : 0, errors.Count);
        Assert.All(errors, error => Assert.Matches($"^{variable} is set.* --backup-s3-endpoint", error));
        Assert.DoesNotContain("hidden", string.Concat(errors), StringComparison.Ordinal);
    }
}
