using WebEtcd.Shared.Errors;

namespace WebEtcd.Shared.Services;

/// <summary>
/// The credentials that users manage themselves: named tokens and their own password. Root manages the tokens of all users.
/// A caller whose token is limited to a folder or to reading may call no method.
/// </summary>
public interface ICredentialService
{
    /// <summary>Lists the tokens that the caller may revoke, ordered by user and name. Expired tokens are listed until they are revoked.</summary>
    ValueTask<IReadOnlyList<NamedToken>> ListTokensAsync(CallContext context);

    /// <exception cref="EtcdException">The request is invalid or not allowed, or a member runs a version without named tokens.</exception>
    ValueTask<CreatedToken> CreateTokenAsync(NewToken request, CallContext context);

    /// <summary>Ends a token and its watches. Returns the token that was revoked.</summary>
    /// <exception cref="EtcdException">The caller may revoke no token with this id.</exception>
    ValueTask<NamedToken> RevokeTokenAsync(TokenRevocation request, CallContext context);

    /// <summary>Changes the caller's password, which ends the caller's sessions but no named token. Returns the name of the user.</summary>
    /// <exception cref="EtcdException">The current password is wrong, or the new one is invalid.</exception>
    ValueTask<string> ChangeOwnPasswordAsync(PasswordChange request, CallContext context);
}

/// <summary>Asks for a named token.</summary>
/// <param name="Name">Says what the token is for. Unique among the tokens of the user.</param>
public sealed record NewToken(string Name)
{
    /// <summary>The user whose rights the token has; null for the caller.</summary>
    public string? User { get; init; }

    /// <summary>Limits the token to the keys in this folder; empty for no limit. A missing slash at the end is added.</summary>
    public ReadOnlyMemory<byte> Folder { get; init; }

    public bool IsReadOnly { get; init; }

    /// <summary>Null for a token that does not expire.</summary>
    public DateTimeOffset? ExpiresAt { get; init; }
}

/// <summary>A named token without its secret.</summary>
/// <param name="Id">Names the token in a revocation. It is no secret.</param>
/// <param name="Folder">Empty if the token is not limited to a folder.</param>
/// <param name="ExpiresAt">Null if the token does not expire.</param>
public sealed record NamedToken(
    string Id, string User, string Name, ReadOnlyMemory<byte> Folder, bool IsReadOnly, DateTimeOffset CreatedAt, DateTimeOffset? ExpiresAt)
{
    /// <summary>Null if the token was never used. After a restart of the member that served it, up to an hour too early.</summary>
    public DateTimeOffset? LastUsedAt { get; init; }

    /// <summary>Address of the client at the last use; empty if unknown.</summary>
    public string LastUsedFrom { get; init; } = "";
}

/// <summary>A new token. Not a record, whose text would contain the secret.</summary>
public sealed class CreatedToken(NamedToken token, string secret)
{
    public NamedToken Token { get; } = token;

    /// <summary>The text that clients send. The cluster stores only its hash.</summary>
    public string Secret { get; } = secret;
}

/// <summary>Names the token to revoke.</summary>
public sealed record TokenRevocation(string Id);

/// <summary>The current and the new password. Not a record, whose text would contain both.</summary>
public sealed class PasswordChange(string currentPassword, string newPassword)
{
    public string CurrentPassword { get; } = currentPassword;

    public string NewPassword { get; } = newPassword;
}
