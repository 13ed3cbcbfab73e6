using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.RegularExpressions;
using WebEtcd.Shared.Connections;
using WebEtcd.Shared.Observation;
using WebEtcd.Shared.Secrets;

namespace WebEtcd.Cli.Secrets;

/// <summary>The commands <c>tls client</c>, <c>tls list</c> and <c>tls withdraw</c>. Each returns its output.</summary>
internal sealed partial class ClientCertificates(SecretFolder folder, DateTimeOffset now)
{
    private const string Unlisted = "Certificates from releases up to 0.26.12290459, or from another copy of the directory, are not listed";

    public string Issue(string user, int days, string outDirectory)
    {
        var secret = ClusterSecret.Read(folder.SecretFile);
        Authority authority = secret.Signing.Clients;
        if (authority.End <= now)
        {
            throw new IOException(
                $"generation {secret.Signing.Number} of {folder.SecretFile} expired on {authority.End:u}. Rotate the secret first.");
        }

        DateTimeOffset end = now.AddDays(days) < authority.End ? now.AddDays(days) : authority.End;
        using ECDsa key = Authority.CreateKey();
        using X509Certificate2 certificate = authority.IssueForUser(key, user, secret.Notes.FirstIssueTime(user, now), end);
        (string certificateFile, string keyFile) = SecretFolder.WriteUser(outDirectory, user, certificate, key);
        var issued = UserCertificate.Of(certificate, authority.Name);
        string remark = secret.Stage == SecretStage.Trusting ? " The rotation ends it earlier: issue it again after the step switch." : "";
        return $"""
            {certificateFile} and {keyFile} identify the user {user} until {end:u}.{remark}
            While authentication is on, that user must exist and have roles.
            The serial number is {issued.Serial}.{Record(issued)}

              etcdctl         --cacert {folder.AuthorityFile} --cert {certificateFile} --key {keyFile}
              kube-apiserver  --etcd-cafile {folder.AuthorityFile} --etcd-certfile {certificateFile} --etcd-keyfile {keyFile}
            """;
    }

    public string List()
    {
        var secret = ClusterSecret.Read(folder.SecretFile);
        (UserCertificate[] issued, int damagedLines) = folder.Issued.Read();
        List<string> lines = issued.Length == 0 ? [$"{folder.Issued.Path} lists no certificate."] : Table(issued, secret);
        if (secret.Notes.Withdrawals.Count > 0)
        {
            lines.AddRange(["", $"{folder.SecretFile} withdraws:", .. secret.Notes.Withdrawals.Select(one => $"  {Describe(one)}")]);
        }

        if (damagedLines > 0)
        {
            lines.Add($"Damaged lines of {folder.Issued.Path} are left out: {damagedLines}.");
        }

        lines.AddRange(["", $"{Unlisted}.", "To see which certificates are in use, sign in as root, and open the Cluster page or /api/v1/cluster."]);
        return string.Join('\n', lines);
    }

    /// <param name="what">A user, a serial number, or the file of a certificate.</param>
    /// <param name="isUnlisted">Whether a user or a serial number counts that the record lacks. Usually that is a typing error.</param>
    public string Withdraw(string what, bool isUnlisted)
    {
        using IDisposable changing = folder.Lock();
        var before = ClusterSecret.Read(folder.SecretFile);
        UserCertificate[] issued = folder.Issued.Read().Certificates;
        int generation = before.Generations.Max(one => one.Number);
        bool isUser = issued.Any(one => one.User == what);
        bool isFile = !isUser && IsFile(what);
        Withdrawal added =
            isFile ? new SerialWithdrawal(generation, ReadCertificate(what, before).Serial)
            : !isUser && SerialNumber().IsMatch(what) ? new SerialWithdrawal(generation, UserCertificate.SpellSerial(what))
            : new UserWithdrawal(generation, what, LastIssueTime(what, issued, before));
        UserCertificate[] covered = [.. issued.Where(added.Covers)];
        if (covered.Length == 0 && !isFile && !isUnlisted)
        {
            throw new IOException(
                $"{folder.Issued.Path} lists no certificate for {what}, so nothing is revoked. {Unlisted}: for those, add --unlisted.");
        }

        ClusterSecret after = before.With(added)
            ?? throw new IOException(
                $"{folder.SecretFile} has no room for another revocation. Rotate the secret, which invalidates all certificates.");
        folder.ReplaceSecret(after);
        IEnumerable<string> table = covered.Length == 0 ? [] : Table(covered, after);
        return string.Join('\n', [$"{folder.SecretFile} now withdraws {Describe(added)}.", .. table]) + $"""


            Copy {folder.SecretFile} to all members now. Each then refuses such certificates, and closes their connections within seconds.
            The Cluster page must show {after.Notes.Withdrawals.Count} under "Revocations" for each member.
            The user's password and tokens stay valid. 'webetcd tls client' issues a new certificate.
            """;
    }

    /// <summary>A plain word is a user, also if a file has that name.</summary>
    private static bool IsFile(string what) =>
        what.EndsWith(".crt", StringComparison.OrdinalIgnoreCase) || (File.Exists(what) && what.AsSpan().ContainsAny('.', '/', '\\'));

    private static string Describe(Withdrawal withdrawal) => withdrawal is UserWithdrawal one
        ? $"all certificates of the user {one.User} that were issued until {one.Until:u}"
        : $"the certificate {((SerialWithdrawal)withdrawal).Serial}";

    private static UserCertificate ReadCertificate(string path, ClusterSecret secret)
    {
        try
        {
            using X509Certificate2 certificate = PemFiles.ParseCertificates(File.ReadAllText(path))[0];
            return AuthorityName.Parse(certificate.Issuer) is { Kind: AuthorityKind.Clients } issuer
                && issuer.SecretId == secret.Id && certificate.Subject != certificate.Issuer
                ? UserCertificate.Of(certificate, issuer)
                : throw new CryptographicException("'webetcd tls client' has not issued it with this secret");
        }
        catch (CryptographicException error)
        {
            throw new IOException($"cannot revoke {path}: {error.Message.TrimEnd('.')}.", error);
        }
    }

    /// <summary>Is later than now if the clock was set back, or if the last withdrawal was in this second.</summary>
    private DateTimeOffset LastIssueTime(string user, UserCertificate[] issued, ClusterSecret secret)
    {
        DateTimeOffset last = issued.Where(one => one.User == user).Select(one => one.IssuedAt)
            .Append(secret.Notes.FirstIssueTime(user, now)).Max();
        return DateTimeOffset.FromUnixTimeSeconds(last.ToUnixTimeSeconds());
    }

    /// <summary>Returns a remark if the record cannot be written. A directory that is mounted read-only can still issue certificates.</summary>
    private string Record(UserCertificate issued)
    {
        try
        {
            folder.Issued.Add(issued);
            return "";
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            return $" Note it, because {folder.Issued.Path} cannot be written: {error.Message}";
        }
    }

    private List<string> Table(UserCertificate[] certificates, ClusterSecret secret)
    {
        static string Row(string serial, string issued, string end, string state, string user) =>
            $"{serial,-34}{issued,-22}{end,-22}{state,-13}{user}";
        return
        [
            Row("SERIAL NUMBER", "ISSUED", "ENDS", "STATE", "USER"),
            .. certificates.Select(one => Row(one.Serial, $"{one.IssuedAt:u}", $"{one.End:u}", StateOf(one, secret), one.User)),
        ];
    }

    private string StateOf(UserCertificate certificate, ClusterSecret secret) =>
        secret.Generations.All(generation => generation.Number != certificate.Generation) ? "rotated out"
        : secret.Notes.IsWithdrawn(certificate) ? "withdrawn"
        : certificate.End < now ? "expired"
        : "valid";

    [GeneratedRegex(@"^(?:[0-9a-fA-F]{28,34}|[0-9a-fA-F]{2}(?::[0-9a-fA-F]{2}){13,16})\z")]
    private static partial Regex SerialNumber();
}
