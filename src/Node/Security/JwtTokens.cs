using System.Buffers.Text;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using WebEtcd.Node.Options;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Values;
using WebEtcd.StateMachine.Auth;

namespace WebEtcd.Node.Security;

/// <summary>
/// Signed tokens, which members do not store: a token contains the user, the auth revision and its expiry. Only the configured algorithm is accepted, even if
/// the token's header names another one. As in etcd, any change of users or roles makes all tokens outdated.
/// Root may still use an outdated token for requests without keys, so a token is also bound to the password of its user.
/// </summary>
internal sealed class JwtTokens(TokenOptions options, JwtKey key, TimeProvider time) : ITokenFormat
{
    /// <summary>In a renewed token, the fingerprint of the first token of its login.</summary>
    private const string LoginClaim = "webetcd_login";

    /// <summary>The fingerprint of the user's password hash. Tokens of other issuers have none.</summary>
    private const string PasswordClaim = "webetcd_password";

    private const int PasswordFingerprintBytes = 12;

    private static readonly byte[] LoginClaimBytes = Encoding.UTF8.GetBytes(LoginClaim);
    private static readonly byte[] PasswordClaimBytes = Encoding.UTF8.GetBytes(PasswordClaim);
    private static readonly EtcdError VerifyOnly = new(StatusCode.Unknown, "auth: token signing attempted with verify-only key");

    public TokenDraft Begin() => key.CanSign ? new TokenDraft("", "") : throw new EtcdException(VerifyOnly);

    /// <summary>
    /// Returns the fingerprint that all tokens of a renewed login share; null for other tokens.
    /// It does not verify the token, so use it only to refuse one.
    /// </summary>
    public static string? FirstLoginOf(string token) => FindClaim(token, LoginClaimBytes);

    public string Finish(TokenDraft draft, string index, string user, ulong revision, ReadOnlySpan<byte> passwordHash) => Sign(new JsonObject
    {
        ["username"] = user,
        ["revision"] = revision,
        ["exp"] = (time.GetUtcNow() + options.TimeToLive).ToUnixTimeSeconds(),
        [PasswordClaim] = FingerprintOf(passwordHash),

        // Without it, two logins within a second would get the same token, and a sign-out would end both.
        ["jti"] = Base64Url.EncodeToString(RandomNumberGenerator.GetBytes(12)),
    });

    public string? Renew(string previous, string token)
    {
        if (!key.CanSign || Read(previous) is null || Read(token) is null)
        {
            return null;
        }

        JsonObject newer = new[] { token, previous }
            .Select(each => JsonNode.Parse(Decode(each.Split('.')[1])!)!.AsObject())
            .MaxBy(claims => ((double)claims["revision"]!, (double?)claims["exp"]))!;
        newer[LoginClaim] = FirstLoginOf(previous) ?? TokenFingerprint.OfToken(previous);
        return Sign(newer);
    }

    public ValueTask<AuthIdentity?> ReadAsync(string token, ulong revision, CancellationToken cancellation) => ValueTask.FromResult(Read(token));

    public string? OwnerOf(string token) => Read(token)?.User;

    public bool IsForOtherPassword(string token, string user, AuthState state) =>
        FindClaim(token, PasswordClaimBytes) is { } claim && (state.FindUser(user) is not { } found || claim != FingerprintOf(found.Password.Span));

    /// <summary>The hash has a salt that the token lacks, so the fingerprint allows no guessing of the password.</summary>
    private static string FingerprintOf(ReadOnlySpan<byte> passwordHash) =>
        Base64Url.EncodeToString(SHA256.HashData(passwordHash).AsSpan(0, PasswordFingerprintBytes));

    /// <summary>Returns the text of a claim without verifying the token; null if it has none.</summary>
    private static string? FindClaim(string token, byte[] name)
    {
        if (token.Split('.') is not [_, var part, _] || Decode(part) is not { } claims || claims.AsSpan().IndexOf(name) < 0)
        {
            return null;
        }

        try
        {
            using var parsed = JsonDocument.Parse(claims);
            return parsed.RootElement.TryGetProperty(name, out JsonElement claim) ? claim.GetString() : null;
        }
        catch (Exception error) when (error is JsonException or InvalidOperationException)
        {
            return null;
        }
    }

    private string Sign(JsonObject claims)
    {
        byte[] header = JsonText.Of(new JsonObject { ["alg"] = options.SignMethod!, ["typ"] = "JWT" });
        string signedText = Base64Url.EncodeToString(header) + "." + Base64Url.EncodeToString(JsonText.Of(claims));
        return signedText + "." + Base64Url.EncodeToString(key.Sign(Encoding.ASCII.GetBytes(signedText)));
    }

    private AuthIdentity? Read(string token)
    {
        string[] parts = token.Split('.');
        if (parts.Length != 3 || Decode(parts[0]) is not { } header || Decode(parts[1]) is not { } claims || Decode(parts[2]) is not { } signature)
        {
            return null;
        }

        if (!key.Verify(Encoding.ASCII.GetBytes(parts[0] + "." + parts[1]), signature))
        {
            return null;
        }

        try
        {
            using var parsedHeader = JsonDocument.Parse(header);
            using var parsedClaims = JsonDocument.Parse(claims);
            return HasConfiguredAlgorithm(parsedHeader.RootElement) ? ReadIdentity(parsedClaims.RootElement) : null;
        }
        catch (Exception error) when (error is JsonException or InvalidOperationException)
        {
            return null;
        }
    }

    private bool HasConfiguredAlgorithm(JsonElement header) => header.TryGetProperty("alg", out JsonElement algorithm) && algorithm.ValueEquals(options.SignMethod);

    private AuthIdentity? ReadIdentity(JsonElement claims)
    {
        long now = time.GetUtcNow().ToUnixTimeSeconds();
        bool isValidNow = TryGetSeconds(claims, "exp", out long? expiresAt) && TryGetSeconds(claims, "nbf", out long? validFrom) && TryGetSeconds(claims, "iat", out long? issuedAt)
            && !(expiresAt < now) && !(validFrom > now) && !(issuedAt > now);
        return isValidNow && claims.TryGetProperty("username", out JsonElement user) && user.GetString() is { Length: > 0 } name
            && claims.TryGetProperty("revision", out JsonElement revision) && TryGetNumber(revision, out double number)
            ? new AuthIdentity(name, ToRevision(number))
            : null;
    }

    /// <summary>
    /// Reads a claim that is a time in seconds since 1970. The time is null if the claim is missing or 0. Returns false if the claim is not a number.
    /// </summary>
    private static bool TryGetSeconds(JsonElement claims, string name, out long? seconds)
    {
        seconds = null;
        if (!claims.TryGetProperty(name, out JsonElement claim))
        {
            return true;
        }

        bool isNumber = TryGetNumber(claim, out double number) && Math.Abs(number) < long.MaxValue;
        seconds = (long)number == 0 ? null : (long)number;
        return isNumber;
    }

    // etcd reads every number as floating point: 3, 3.0 and 3e0 are equal.
    private static bool TryGetNumber(JsonElement claim, out double number)
    {
        number = 0;
        return claim.ValueKind == JsonValueKind.Number && claim.TryGetDouble(out number) && double.IsFinite(number);
    }

    // As in etcd, a negative revision wraps around to a very high number, so the token never counts as outdated.
    private static ulong ToRevision(double number) => number < 0 ? unchecked((ulong)(long)number) : (ulong)number;

    private static byte[]? Decode(string text)
    {
        try
        {
            return Base64Url.DecodeFromChars(text);
        }
        catch (FormatException)
        {
            return null;
        }
    }
}

/// <summary>A JWT algorithm with its keys.</summary>
internal abstract class JwtKey
{
    /// <summary>False if only the public key is configured.</summary>
    public abstract bool CanSign { get; }

    public abstract byte[] Sign(byte[] data);

    public abstract bool Verify(byte[] data, byte[] signature);

    /// <exception cref="IOException">A file cannot be read or has no key for the algorithm; the message names the file.</exception>
    public static JwtKey Load(TokenOptions options)
    {
        string method = options.SignMethod!;
        string file = options.PrivateKeyFile ?? options.PublicKeyFile!;
        try
        {
            HashAlgorithmName hash = new("SHA" + method[2..]);
            return method[..2] switch
            {
                "HS" => new Hmac(File.ReadAllBytes(file), hash),
                "ES" => new Elliptic(Import(ECDsa.Create, options.PrivateKeyFile), Import(ECDsa.Create, options.PublicKeyFile), hash, KeyBits(method)),
                _ => new Rsa(Import(RSA.Create, options.PrivateKeyFile), Import(RSA.Create, options.PublicKeyFile), hash, method[0] == 'P' ? RSASignaturePadding.Pss : RSASignaturePadding.Pkcs1),
            };
        }
        catch (Exception error) when (error is ArgumentException or CryptographicException or UnauthorizedAccessException)
        {
            throw new IOException($"--auth-token: the key files contain no key for {method}: {error.Message}", error);
        }
    }

    private static int KeyBits(string method) => method switch
    {
        "ES256" => 256,
        "ES384" => 384,
        _ => 521,
    };

    private static T? Import<T>(Func<T> create, string? file)
        where T : AsymmetricAlgorithm
    {
        if (file is null)
        {
            return null;
        }

        string text = File.ReadAllText(file);
        if (text.Contains("BEGIN CERTIFICATE", StringComparison.Ordinal))
        {
            using var certificate = X509Certificate2.CreateFromPem(text);
            return (AsymmetricAlgorithm?)certificate.GetRSAPublicKey() as T ?? certificate.GetECDsaPublicKey() as T
                ?? throw new ArgumentException("the certificate has a key for another algorithm");
        }

        T key = create();
        key.ImportFromPem(text);
        return key;
    }

    private sealed class Hmac : JwtKey
    {
        private const int MinSecretBytes = 16;
        private readonly byte[] _secret;
        private readonly HashAlgorithmName _hash;

        public Hmac(byte[] secret, HashAlgorithmName hash)
        {
            _secret = secret.Length >= MinSecretBytes ? secret : throw new ArgumentException($"the secret has fewer than {MinSecretBytes} bytes");
            _hash = hash;
        }

        public override bool CanSign => true;

        public override byte[] Sign(byte[] data) => CryptographicOperations.HmacData(_hash, _secret, data);

        public override bool Verify(byte[] data, byte[] signature) => CryptographicOperations.FixedTimeEquals(Sign(data), signature);
    }

    private sealed class Rsa(RSA? privateKey, RSA? publicKey, HashAlgorithmName hash, RSASignaturePadding padding) : JwtKey
    {
        private readonly Lock _gate = new();

        public override bool CanSign => privateKey is not null;

        public override byte[] Sign(byte[] data)
        {
            lock (_gate)
            {
                return privateKey!.SignData(data, hash, padding);
            }
        }

        public override bool Verify(byte[] data, byte[] signature)
        {
            lock (_gate)
            {
                return (publicKey ?? privateKey)!.VerifyData(data, signature, hash, padding);
            }
        }
    }

    private sealed class Elliptic : JwtKey
    {
        private readonly Lock _gate = new();
        private readonly ECDsa? _privateKey;
        private readonly ECDsa _publicKey;
        private readonly HashAlgorithmName _hash;

        public Elliptic(ECDsa? privateKey, ECDsa? publicKey, HashAlgorithmName hash, int keyBits)
        {
            _privateKey = privateKey;
            _publicKey = publicKey ?? privateKey!;
            _hash = hash;
            if (_publicKey.KeySize != keyBits || (privateKey is not null && privateKey.KeySize != keyBits))
            {
                throw new ArgumentException($"the algorithm needs a {keyBits}-bit curve");
            }
        }

        public override bool CanSign => _privateKey is not null;

        public override byte[] Sign(byte[] data)
        {
            lock (_gate)
            {
                return _privateKey!.SignData(data, _hash);
            }
        }

        public override bool Verify(byte[] data, byte[] signature)
        {
            lock (_gate)
            {
                return _publicKey.VerifyData(data, signature, _hash);
            }
        }
    }
}
