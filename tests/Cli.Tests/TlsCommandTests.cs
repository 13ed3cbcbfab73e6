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

            Assert.Contains(PathOf("ca.pem"), await RunAsync(0, "rotate", step, _directory), StringComparison.Ordinal);
            string once = Secret.ToPem();
            Assert.Contains("was made before", await RunAsync(0, "rotate", step, PathOf("secret.pem")), StringComparison.Ordinal);
            Assert.Equal((stage, once), (Secret.Stage, Secret.ToPem()));
            Assert.Equal(generations, Secret.Generations.Select(generation => generation.Number));
            Assert.Equal(Secret.PublicPem, await File.ReadAllTextAsync(PathOf("ca.pem")));
            AssertPublicFiles(generations);
            Assert.Contains($"generation {generations[0]} signs", await RunAsync(0, "status", _directory), StringComparison.Ordinal);
        }

        AssertPrivate("secret.pem");
        Assert.Equal(5, Directory.GetFiles(_directory).Length);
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
    [InlineData("user", true)]
    [InlineData("serial", false)]
    [InlineData("serial with colons", false)]
    [InlineData("file", false)]
    public async Task A_withdrawal_ends_what_it_names_and_no_later_certificate(string by, bool endsAll)
    {
        const string User = "Jürgen; M. %20";
        await RunAsync(0, "init", _directory);
        UserCertificate other = await IssueAsync("other"), earlier = await IssueAsync(User), lost = await IssueAsync(User);
        string what = by switch
        {
            "user" => User,
            "serial" => lost.Serial,
            "file" => Directory.GetFiles(PathOf("out"), "J*.crt").Single(),
            _ => string.Join(':', Convert.ToHexStringLower(Convert.FromHexString(lost.Serial)).Chunk(2).Select(pair => new string(pair))),
        };

        await RunAsync(0, "withdraw", what, _directory);
        UserCertificate next = await IssueAsync(User);

        Assert.Equal([false, endsAll, true, false], new[] { other, earlier, lost, next }.Select(Secret.Notes.IsWithdrawn));
        Assert.Matches($"{lost.Serial} .* withdrawn .*\n{next.Serial} .* valid ", await RunAsync(0, "list", _directory));

        // A member that still has the file of the first withdrawal must not show the expected number.
        Assert.Contains("must show 2 ", await RunAsync(0, "withdraw", User, _directory), StringComparison.Ordinal);
        Assert.True(Secret.Notes.IsWithdrawn(next));
    }

    [Fact]
    public async Task A_name_without_a_record_is_withdrawn_only_on_request()
    {
        await RunAsync(0, "init", _directory);
        UserCertificate issued = await IssueAsync("shop");
        File.Delete(PathOf("issued.txt"));

        Assert.Contains("nothing is revoked", await RunAsync(1, "withdraw", "shop", _directory), StringComparison.Ordinal);
        Assert.Contains("has not issued it", await RunAsync(1, "withdraw", PathOf("ca.pem"), _directory), StringComparison.Ordinal);
        Assert.Empty(Secret.Notes.Withdrawals);
        await RunAsync(0, "withdraw", "shop", _directory, "--unlisted");
        Assert.True(Secret.Notes.IsWithdrawn(issued));
    }

    [Fact]
    public async Task A_rotation_keeps_the_names_for_browsers_and_a_withdrawal_until_its_generation_ends()
    {
        await RunAsync(0, "init", _directory);
        await RunAsync(0, "browser", "n1, 10.0.0.0/24", _directory);
        await IssueAsync("old");
        await RunAsync(0, "withdraw", "old", _directory);
        await RunAsync(0, "rotate", "trust", _directory);
        await RunAsync(0, "rotate", "switch", _directory);
        UserCertificate issued = await IssueAsync("new");
        await RunAsync(0, "withdraw", "new", _directory);
        Assert.Equal(2, Secret.Notes.Withdrawals.Count);

        await RunAsync(0, "rotate", "finish", _directory);

        Assert.True(Assert.Single(Secret.Notes.Withdrawals).Covers(issued));
        Assert.Equal(["n1", "10.0.0.0/24"], Secret.Notes.BrowserNames.Chosen);
        AssertPublicFiles([2]);
    }

    [Fact]
    public void Withdrawals_never_make_a_file_that_earlier_releases_refuse_and_a_damaged_one_is_not_skipped()
    {
        DateTimeOffset now = DateTimeOffset.UtcNow;
        ClusterSecret secret = ClusterSecret.Create(now, now.AddDays(1)).After(RotationStep.Trust, now, now.AddDays(1))!;
        string longest = string.Join('.', Enumerable.Repeat(new string('a', 61), 4));
        secret = secret with { Notes = secret.Notes with { BrowserNames = BrowserNames.Parse(Enumerable.Range(0, 100).Select(i => $"n{i}.{longest}")) } };
        for (int i = 1; secret.With(new SerialWithdrawal(1, UserCertificate.SpellSerial($"{i}"))) is { } more; i++)
        {
            secret = more;
        }

        string text = secret.ToPem().ReplaceLineEndings("\r\n  ");
        Assert.InRange(text.Length, 0, 64 << 10);
        Assert.Equal(secret.Notes.Withdrawals, ClusterSecret.Parse(Encoding.ASCII.GetBytes(text)).Notes.Withdrawals);
        byte[] damaged = Encoding.ASCII.GetBytes(text.Replace("0007;", "0007", StringComparison.Ordinal));
        Assert.Contains("is damaged", Assert.Throws<CryptographicException>(() => ClusterSecret.Parse(damaged)).Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("browser", "needs the hosts")]
    [InlineData("browser n1:2379", "leave out scheme and port")]
    [InlineData("withdraw", "needs a user")]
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

    private async Task<UserCertificate> IssueAsync(string user)
    {
        string output = await RunAsync(0, "client", user, _directory, "--out", PathOf("out"));
        using var certificate = X509Certificate2.CreateFromPem(await File.ReadAllTextAsync(output[..output.IndexOf(" and ", StringComparison.Ordinal)]));
        return UserCertificate.Of(certificate, AuthorityName.Parse(certificate.Issuer)!);
    }

    /// <summary>Each generation has a file with its authority alone, and a constrained one for browsers.</summary>
    private void AssertPublicFiles(int[] generations)
    {
        Assert.Equal(2 * generations.Length, Directory.GetFiles(_directory, "*-*.pem").Length);
        foreach (SecretGeneration generation in Secret.Generations)
        {
            X509Certificate2 authority = generation.Clients.Certificate;
            Assert.Equal(authority.ExportCertificatePem() + "\n", File.ReadAllText(PathOf($"ca-{generation.Number}.pem")));
            using var constrained = X509Certificate2.CreateFromPem(File.ReadAllText(PathOf($"browser-{generation.Number}.pem")));
            Assert.Equal(authority.GetPublicKeyString(), constrained.GetPublicKeyString());
            Assert.Equal(Secret.Notes.BrowserNames.ToNameConstraints().RawData, constrained.Extensions["2.5.29.30"]?.RawData);
        }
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
