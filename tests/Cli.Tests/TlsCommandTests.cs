using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using WebEtcd.Cli.Secrets;
using WebEtcd.Shared.Connections;
using WebEtcd.Shared.Observation;
using WebEtcd.Shared.Secrets;

namespace WebEtcd.Cli.Tests;

public sealed class TlsCommandTests : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("webetcd-tls-").FullName;

    private ClusterSecret Secret => ClusterSecret.Read(PathOf("secret.pem"));

    [Fact]
    public async Task Init_writes_private_and_public_files_and_never_replaces_them()
    {
        await RunAsync(0, "init", _directory);
        string text = await File.ReadAllTextAsync(PathOf("secret.pem"));

        Assert.Equal(Secret.Signing.Clients.Certificate.ExportCertificatePem() + "\n", await File.ReadAllTextAsync(PathOf("ca.pem")));
        Assert.Matches("^[0-9a-f]{32}\n$", await File.ReadAllTextAsync(PathOf("root.password")));
        AssertPrivate("secret.pem");
        AssertPrivate("root.password");
        Assert.Contains("secret.pem exists", await RunAsync(1, "init", _directory), StringComparison.Ordinal);
        Assert.Equal(text, await File.ReadAllTextAsync(PathOf("secret.pem")));
    }

    [Fact]
    public async Task The_steps_of_a_rotation_can_be_repeated_but_not_skipped()
    {
        await RunAsync(0, "init", _directory);
        (string Step, string[] Refused, SecretStage Stage, int[] Generations)[] steps =
        [
            ("trust", ["switch", "finish"], SecretStage.Trusting, [1, 2]),
            ("switch", ["finish"], SecretStage.Switched, [2, 1]),
            ("finish", ["trust"], SecretStage.Settled, [2]),
        ];
        foreach ((string step, string[] refused, SecretStage stage, int[] generations) in steps)
        {
            foreach (string other in refused)
            {
                Assert.Contains("not the next one", await RunAsync(1, "rotate", other, _directory), StringComparison.Ordinal);
            }

            await RunAsync(0, "rotate", step, _directory);
            string once = Secret.ToPem();
            Assert.Contains("was made before", await RunAsync(0, "rotate", step, PathOf("secret.pem")), StringComparison.Ordinal);
            Assert.Equal((stage, once), (Secret.Stage, Secret.ToPem()));
            Assert.Equal(generations, Secret.Generations.Select(generation => generation.Number));
            Assert.Equal(Secret.PublicPem, await File.ReadAllTextAsync(PathOf("ca.pem")));
            Assert.Contains($"generation {generations[0]} signs", await RunAsync(0, "status", _directory), StringComparison.Ordinal);
        }

        AssertPrivate("secret.pem");
        Assert.Equal(3, Directory.GetFiles(_directory).Length);
    }

    [Theory]
    [InlineData("shop", "shop")]
    [InlineData("system:kube/api, O=x", "system_kube_api__O_x")]
    [InlineData("jürgen", "jürgen")]
    [InlineData("secret", "secret")]
    public async Task A_client_gets_a_certificate_for_its_name_that_ends_with_its_authority_at_the_latest(string user, string file)
    {
        await RunAsync(0, "init", _directory, "--days=100");
        await RunAsync(0, "client", user, _directory, "--out", _directory);
        await RunAsync(0, "client", user, _directory, "--out", _directory);

        using var certificate = X509Certificate2.CreateFromPemFile(PathOf(file + ".crt"), PathOf(file + ".key"));
        X509Certificate2 authority = Secret.Signing.Clients.Certificate;
        Assert.Equal((user, authority.NotAfter), (certificate.GetNameInfo(X509NameType.SimpleName, forIssuer: false), certificate.NotAfter));
        Assert.Null(CertificateTrust.FindProblem(certificate, [], [authority], KeyPurpose.Client));
        Assert.NotNull(CertificateTrust.FindProblem(certificate, [], [authority], KeyPurpose.Server));
        AssertPrivate(file + ".key");
    }

    [Fact]
    public async Task A_client_does_not_replace_another_file()
    {
        await RunAsync(0, "init", _directory);
        await File.WriteAllTextAsync(PathOf("backup.key"), "the key of the backups");

        Assert.Contains("backup.key exists", await RunAsync(1, "client", "backup", _directory, "--out", _directory), StringComparison.Ordinal);
        Assert.Equal("the key of the backups", await File.ReadAllTextAsync(PathOf("backup.key")));
    }

    [Theory]
    [InlineData("", "name what to do")]
    [InlineData("init", "needs the directory")]
    [InlineData("client", "needs the name")]
    [InlineData("rotate secrets", "needs its step")]
    [InlineData("status a b", "'b' is one argument too many")]
    [InlineData("client a --days=0", "must be from 1")]
    public async Task Bad_arguments_are_named(string line, string reason) =>
        Assert.Contains(reason, await RunAsync(2, line.Split(' ', StringSplitOptions.RemoveEmptyEntries)), StringComparison.Ordinal);

    [Fact]
    public void A_file_is_read_in_any_encoding_but_only_whole()
    {
        DateTimeOffset now = DateTimeOffset.UtcNow, end = now.AddDays(1);
        string text = ClusterSecret.Create(now, end).After(RotationStep.Trust, now, end)!.ToPem();
        byte[] windows = [.. Encoding.Unicode.Preamble, .. Encoding.Unicode.GetBytes(text.ReplaceLineEndings("\r\n"))];
        Assert.Equal(text, ClusterSecret.Parse(windows).ToPem());

        for (int cut = text.IndexOf('\n', StringComparison.Ordinal); cut < text.Length - 1; cut = text.IndexOf('\n', cut + 1))
        {
            byte[] start = Encoding.ASCII.GetBytes(text[..cut]);
            Assert.Throws<CryptographicException>(() => ClusterSecret.Parse(start));
        }

        byte[] mixed = Encoding.ASCII.GetBytes(ClusterSecret.Create(now, end).ToPem() + ClusterSecret.Create(now, end).ToPem());
        Assert.Contains("mixes", Assert.Throws<CryptographicException>(() => ClusterSecret.Parse(mixed)).Message, StringComparison.Ordinal);
    }

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    private static async Task<string> RunAsync(int exitCode, params string[] arguments)
    {
        await using var output = new StringWriter();
        Assert.True(await TlsCommand.RunAsync(arguments, output, output) == exitCode, output.ToString());
        Assert.DoesNotContain("PRIVATE", output.ToString(), StringComparison.Ordinal);
        return output.ToString();
    }

    private void AssertPrivate(string file)
    {
        if (!OperatingSystem.IsWindows())
        {
            Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(PathOf(file)));
        }
    }

    private string PathOf(string file) => Path.Combine(_directory, file);
}
