using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using WebEtcd.Shared.Connections;
using WebEtcd.Shared.Observation;

namespace WebEtcd.Shared.Secrets;

/// <summary>The content of a secret file: one generation of authorities, or two during a rotation. Immutable.</summary>
/// <param name="Generations">All are trusted, and the first one signs.</param>
internal sealed record ClusterSecret(IReadOnlyList<SecretGeneration> Generations)
{
    /// <summary>The previous release refuses a larger file too.</summary>
    private const int MaxFileBytes = 64 << 10;

    /// <summary>Leaves room for two generations, for the longest names for browsers, and for other line ends.</summary>
    private const int MaxWithdrawalBytes = 30 << 10;

    private const string Heading = "# The secret of a WebEtcd cluster. Anyone who reads this file can act as a member, and as any user.\n";

    public SecretNotes Notes { get; init; } = SecretNotes.None;

    public SecretGeneration Signing => Generations[0];

    public string Id => Signing.Members.Name.SecretId;

    public SecretStage Stage => new SecretView { Generations = GenerationViews }.Stage;

    /// <summary>The text of <c>ca.pem</c>.</summary>
    public string PublicPem => string.Concat(Generations.Select(generation => generation.Clients.Certificate.ExportCertificatePem() + "\n"));

    private GenerationView[] GenerationViews =>
        [.. Generations.Select(one => new GenerationView { Number = one.Number, Id = one.Members.Name.GenerationId, EndsAt = one.Clients.End })];

    private IEnumerable<Authority> Authorities => Generations.SelectMany(generation => new[] { generation.Members, generation.Clients });

    public static ClusterSecret Create(DateTimeOffset now, DateTimeOffset end) => new([SecretGeneration.Create(AuthorityName.CreateId(), 1, now, end)]);

    /// <exception cref="IOException">The file cannot be used; the message has its name and the reason.</exception>
    public static ClusterSecret Read(string path)
    {
        try
        {
            using FileStream file = File.OpenRead(path);
            byte[] start = new byte[MaxFileBytes + 1];
            return Parse(start[..file.ReadAtLeast(start, start.Length, throwOnEndOfStream: false)]);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or CryptographicException)
        {
            string reason = error switch
            {
                _ when Directory.Exists(path) => "it is a directory; name the secret.pem in it",
                FileNotFoundException or DirectoryNotFoundException =>
                    "it does not exist; name or copy the cluster's file, or make one for a new cluster with 'webetcd tls init DIR'",
                _ => error.Message.TrimEnd('.'),
            };
            throw new IOException($"cannot use {path}: {reason}.", error);
        }
    }

    /// <exception cref="CryptographicException">The content is not a whole secret file. The message never quotes a key.</exception>
    public static ClusterSecret Parse(byte[] file)
    {
        if (file.Length > MaxFileBytes)
        {
            throw new CryptographicException("it is too large for a secret file");
        }

        string text = PemFiles.SeparateBlocks(PemFiles.Decode(file));
        X509Certificate2Collection certificates = PemFiles.ParseCertificates(text);
        if (certificates.Any(certificate => AuthorityName.Parse(certificate.Subject) is null))
        {
            throw new CryptographicException("it holds a certificate that 'webetcd tls init' has not made");
        }

        List<ECDsa> keys = ParseKeys(text);
        if (keys.Count == 0)
        {
            throw new CryptographicException("it holds no key, so it is cut off, or it is ca.pem instead of secret.pem");
        }

        SecretGeneration[] generations =
        [
            .. certificates.Select(certificate => WithKey(certificate, keys))
                .GroupBy(authority => (authority.Name.SecretId, authority.Name.Generation, authority.Name.GenerationId))
                .Select(group => ToGeneration([.. group.OrderBy(authority => authority.Name.Kind)])),
        ];
        bool isWhole = generations switch
        {
            [_] => true,
            [var one, var other] => one.Members.Name.SecretId == other.Members.Name.SecretId && Math.Abs(one.Number - other.Number) == 1,
            _ => false,
        };
        return isWhole
            ? new ClusterSecret(generations) { Notes = SecretNotes.Parse(text) }
            : throw new CryptographicException("it mixes several secret files");
    }

    /// <summary>The keys come last, so a file that is cut off is never taken for one with fewer generations or withdrawals.</summary>
    public string ToPem() => Heading
        + Notes.ToText()
        + string.Concat(Authorities.Select(authority => authority.Certificate.ExportCertificatePem() + "\n"))
        + string.Concat(Authorities.Select(authority => authority.Key.ExportPkcs8PrivateKeyPem() + "\n"));

    public SecretView ToView() => new()
    {
        Generations = GenerationViews,
        KnowsWithdrawals = true,
        Withdrawals = Notes.Withdrawals.Count,
        WithdrawalDigest = Notes.WithdrawalDigest,
    };

    /// <summary>Returns the secret with a withdrawal; null if the file would be too large.</summary>
    /// <remarks>Earlier withdrawals of the same user stay, because operators tell an outdated file by its number of withdrawals.</remarks>
    public ClusterSecret? With(Withdrawal added)
    {
        SecretNotes notes = Notes with { Withdrawals = [.. Notes.Withdrawals.Union([added])] };
        return (notes with { BrowserNames = BrowserNames.Loopback }).ToText().Length > MaxWithdrawalBytes ? null : this with { Notes = notes };
    }

    public Authority? Find(AuthorityName? name) => Authorities.FirstOrDefault(authority => authority.Name == name);

    /// <summary>Returns the secret after a step of a rotation. A step that was just made changes nothing, so a command can be repeated.</summary>
    /// <param name="end">The end of a new generation.</param>
    /// <returns>Null if another step must come first.</returns>
    public ClusterSecret? After(RotationStep step, DateTimeOffset now, DateTimeOffset end) => (step, Stage) switch
    {
        (RotationStep.Trust, SecretStage.Settled) => With([Signing, SecretGeneration.Create(Id, Signing.Number + 1, now, end)]),
        (RotationStep.Switch, SecretStage.Trusting) => With([Generations[1], Signing]),
        (RotationStep.Finish, SecretStage.Switched) => With([Signing]),
        (RotationStep.Trust, SecretStage.Trusting) or (RotationStep.Switch, SecretStage.Switched) => this,
        (RotationStep.Finish, SecretStage.Settled) when Signing.Number > 1 => this,
        _ => null,
    };

    /// <summary>Says why a certificate with this issuer is not from a trusted authority of a kind; null if the name is that of such an authority.</summary>
    public string? FindIssuerProblem(AuthorityName issuer, AuthorityKind kind)
    {
        if (issuer.SecretId != Id)
        {
            return $"it comes from another secret file ({issuer.SecretId}) than this node's ({Id}); all members need the same --tls-secret-file";
        }

        if (issuer.Kind != kind)
        {
            return kind == AuthorityKind.Members ? "it is a certificate for the client port, not a member's" : "it is a member's, not a user's";
        }

        if (Find(issuer) is not null)
        {
            return null;
        }

        string origin = $"it comes from generation {issuer.Generation} of the secret file";
        return Generations.All(own => own.Number > issuer.Generation) ? $"{origin}, which a rotation has ended"
            : Generations.All(own => own.Number < issuer.Generation) ? $"{origin}, which this node lacks; copy the current file to this node"
            : $"{origin}, and this node has another generation {issuer.Generation}; a rotation was begun on two copies of the file";
    }

    /// <summary>Drops the withdrawals whose generations have all ended.</summary>
    private ClusterSecret With(SecretGeneration[] generations) => new(generations)
    {
        Notes = Notes with { Withdrawals = [.. Notes.Withdrawals.Where(one => generations.Any(kept => kept.Number <= one.Generation))] },
    };

    private static List<ECDsa> ParseKeys(ReadOnlySpan<char> text)
    {
        List<ECDsa> keys = [];
        while (PemEncoding.TryFind(text, out PemFields block))
        {
            if (text[block.Label] is "PRIVATE KEY" or "EC PRIVATE KEY")
            {
                var key = ECDsa.Create();
                key.ImportFromPem(text[block.Location]);
                keys.Add(key);
            }

            text = text[block.Location.End..];
        }

        return keys;
    }

    private static Authority WithKey(X509Certificate2 certificate, List<ECDsa> keys)
    {
        byte[] publicKey = certificate.PublicKey.ExportSubjectPublicKeyInfo();
        ECDsa key = keys.Find(key => key.ExportSubjectPublicKeyInfo().AsSpan().SequenceEqual(publicKey))
            ?? throw new CryptographicException("a key is missing or damaged; copy the whole file");
        return new Authority(AuthorityName.Parse(certificate.Subject)!, certificate, key);
    }

    private static SecretGeneration ToGeneration(Authority[] authorities) =>
        authorities is [{ Name.Kind: AuthorityKind.Members } members, { Name.Kind: AuthorityKind.Clients } clients]
            ? new SecretGeneration(members, clients)
            : throw new CryptographicException("a generation needs one CA for members and one for clients; copy the whole file");
}

/// <summary>Two authorities that are made and ended together.</summary>
internal sealed record SecretGeneration(Authority Members, Authority Clients)
{
    public int Number => Members.Name.Generation;

    public static SecretGeneration Create(string secretId, int number, DateTimeOffset now, DateTimeOffset end)
    {
        var name = new AuthorityName(AuthorityKind.Members, secretId, number, AuthorityName.CreateId());
        return new SecretGeneration(Authority.Create(name, now, end), Authority.Create(name with { Kind = AuthorityKind.Clients }, now, end));
    }

    public Authority Of(AuthorityKind kind) => kind == AuthorityKind.Members ? Members : Clients;
}

internal enum RotationStep
{
    /// <summary>Adds a new generation, which is trusted but does not sign.</summary>
    Trust,

    /// <summary>Lets the new generation sign.</summary>
    Switch,

    /// <summary>Removes the old generation.</summary>
    Finish,
}
