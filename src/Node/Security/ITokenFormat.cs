using System.Security.Cryptography;
using System.Text;
using WebEtcd.StateMachine.Auth;

namespace WebEtcd.Node.Security;

/// <summary>Creates and reads tokens, in one of etcd's two formats.</summary>
internal interface ITokenFormat
{
    /// <summary>Begins to create a token. The draft's fingerprint is written to the log entry of the authentication.</summary>
    TokenDraft Begin();

    /// <summary>Completes the token after the authentication was applied.</summary>
    /// <param name="index">Log index of the authentication.</param>
    /// <param name="revision">The auth revision under which the password was checked.</param>
    /// <param name="passwordHash">The stored hash against which the password was checked.</param>
    string Finish(TokenDraft draft, string index, string user, ulong revision, ReadOnlySpan<byte> passwordHash);

    /// <summary>Returns the user of a token, and extends the token's life if it is stored; null if this member does not accept the token.</summary>
    /// <param name="revision">The current auth revision.</param>
    /// <param name="cancellation">Cancels waiting for an authentication that this member has not applied yet.</param>
    ValueTask<AuthIdentity?> ReadAsync(string token, ulong revision, CancellationToken cancellation);

    /// <summary>Returns the user of a token; null if the token is not valid. Does not extend the token's life.</summary>
    string? OwnerOf(string token);

    /// <summary>
    /// Whether a verified token was issued for a password that its user does not have in this state. A stored token needs no such check,
    /// because members forget it when they apply the change.
    /// </summary>
    bool IsForOtherPassword(string token, string user, AuthState state) => false;

    /// <summary>
    /// Returns a token that belongs to the login of <paramref name="previous"/>, and lasts as long as the newer of two valid tokens.
    /// Null if this member cannot create one. A token that is extended by its use needs none.
    /// </summary>
    string? Renew(string previous, string token) => null;
}

/// <summary>Identifies a login without revealing its token.</summary>
internal static class TokenFingerprint
{
    public static string OfSecret(string secret) => Convert.ToBase64String(SHA256.HashData(Encoding.UTF8.GetBytes(secret)));

    /// <summary>Leaves out the last part, because an index and a signature each have several valid spellings.</summary>
    public static string OfToken(string token) => OfSecret(token[..Math.Max(0, token.LastIndexOf('.'))]);
}

/// <param name="Secret">Known only to this member and the client.</param>
/// <param name="Fingerprint">Written to the log instead of the secret; empty if members need not store the token.</param>
internal readonly record struct TokenDraft(string Secret, string Fingerprint);
