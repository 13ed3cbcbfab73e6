using System.Globalization;
using System.Text;
using Google.Protobuf;
using WebEtcd.Node.Consensus;
using WebEtcd.Node.Security;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;
using WebEtcd.StateMachine.Auth;

namespace WebEtcd.Node.Services.Credentials;

/// <summary>Named tokens and the caller's own password. Log entries contain only hashes of both.</summary>
internal sealed class CredentialService(
    AuthStore auth,
    Authorizer authorizer,
    Proposer proposer,
    ReadIndexCoordinator reads,
    LearnerGuard learnerGuard,
    Logins logins,
    PasswordChecker passwords,
    TokenUses uses,
    TimeProvider time) : ICredentialService
{
    private const int MaxNameLength = 64;
    private const int MaxFolderBytes = 1024;
    private const int MaxAttempts = 10;

    public async ValueTask<IReadOnlyList<NamedToken>> ListTokensAsync(CallContext context)
    {
        (AuthState state, AuthIdentity caller) = await IdentifyAsync(context);
        NamedTokenRow[] tokens = [.. state.NamedTokens.All.Where(token => MayManage(state, caller, token.User))];
        if (tokens.Length == 0)
        {
            return [];
        }

        ILookup<string, NamedTokenUse> recentUses = await uses.CollectAsync(context.Cancellation);
        return [.. tokens
            .OrderBy(static token => token.User, StringComparer.Ordinal)
            .ThenBy(static token => token.Name, StringComparer.Ordinal)
            .Select(token => Describe(token, recentUses[token.Id]))];
    }

    public async ValueTask<CreatedToken> CreateTokenAsync(NewToken request, CallContext context)
    {
        (AuthState state, AuthIdentity caller) = await IdentifyAsync(context);
        if (caller.Token is not null)
        {
            // Otherwise a leaked token could outlast its revocation.
            throw new EtcdException(CredentialErrors.CreatedByToken);
        }

        if (state.IsEnabled && caller.Revision < state.Revision)
        {
            // An outdated JWT of another issuer may be from before a change of the password, and must not become a lasting credential.
            throw new EtcdException(EtcdErrors.InvalidAuthToken);
        }

        string user = request.User ?? caller.User ?? throw Invalid("authentication is off, so name the user of the token");
        if (!MayManage(state, caller, user))
        {
            throw new EtcdException(EtcdErrors.PermissionDenied);
        }

        string secret = NamedTokenText.Create();
        var token = new NamedTokenRow
        {
            Id = NamedTokenText.IdOf(secret),
            Hash = NamedTokenText.HashOf(secret),
            User = user,
            Name = CheckName(request.Name),
            Folder = FolderOf(request.Folder.Span),
            IsReadOnly = request.IsReadOnly,
            CreatedMs = time.GetUtcNow().ToUnixTimeMilliseconds(),
            ExpiresMs = ExpiryOf(request.ExpiresAt),
        };
        await ProposeAsync(new NamedTokenRequest { Create = token }, context);
        return new CreatedToken(Describe(token, []), secret);
    }

    public async ValueTask<NamedToken> RevokeTokenAsync(TokenRevocation request, CallContext context)
    {
        (AuthState state, AuthIdentity caller) = await IdentifyAsync(context);
        if (state.NamedTokens.Find(request.Id) is not { } token || !MayManage(state, caller, token.User))
        {
            throw new EtcdException(CredentialErrors.TokenNotFound);
        }

        await ProposeAsync(new NamedTokenRequest { Revoke = token.Id }, context);
        return Describe(token, []);
    }

    public async ValueTask<string> ChangeOwnPasswordAsync(PasswordChange request, CallContext context)
    {
        for (int attempt = 1; ; attempt++)
        {
            (AuthState state, AuthIdentity caller) = await IdentifyAsync(context);
            string user = caller.User ?? throw new EtcdException(EtcdErrors.AuthNotEnabled);
            if (request.NewPassword.Length == 0 || Encoding.UTF8.GetByteCount(request.NewPassword) > PasswordHash.MaxPasswordBytes)
            {
                throw Invalid($"a password has 1 to {PasswordHash.MaxPasswordBytes} bytes");
            }

            if (!await logins.VerifyAsync(state, user, request.CurrentPassword, context))
            {
                throw new EtcdException(CredentialErrors.WrongCurrentPassword);
            }

            string hash = await passwords.HashAsync(request.NewPassword, context.Cancellation);
            try
            {
                var change = new AuthUserChangePasswordRequest { Name = user, HashedPassword = hash };
                await proposer.ProposeOwnPasswordAsync(change, state.Revision, context);
                return user;
            }
            catch (EtcdException error) when (error.Error == EtcdErrors.AuthOldRevision && attempt < MaxAttempts)
            {
                // Root may have replaced the password meanwhile, so it is verified again.
            }
        }
    }

    private async ValueTask<(AuthState State, AuthIdentity Caller)> IdentifyAsync(CallContext context)
    {
        await learnerGuard.RequireVoterAsync(context);
        await reads.WaitAsync(context);
        AuthState state = auth.State;
        return (state, await authorizer.RequireUnlimitedAsync(context));
    }

    private async ValueTask ProposeAsync(NamedTokenRequest request, CallContext context) =>
        await proposer.ProposeAsync<EmptyResponse>(new InternalRaftRequest { NamedToken = request }, context);

    private static bool MayManage(AuthState state, AuthIdentity caller, string user) => user == caller.User || state.CheckRoot(caller) is null;

    private static string CheckName(string name)
    {
        name = name.Trim();
        bool hasHiddenCharacters = name.Any(static letter => char.IsControl(letter) || char.GetUnicodeCategory(letter) == UnicodeCategory.Format);
        return name.Length is 0 or > MaxNameLength || hasHiddenCharacters
            ? throw Invalid($"the name of a token has 1 to {MaxNameLength} visible characters")
            : name;
    }

    private static ByteString FolderOf(ReadOnlySpan<byte> name) => name.Length > MaxFolderBytes
        ? throw Invalid($"the folder of a token has at most {MaxFolderBytes} bytes")
        : ByteString.CopyFrom(KeyFolder.Of(name));

    private long ExpiryOf(DateTimeOffset? expiresAt) => expiresAt <= time.GetUtcNow()
        ? throw Invalid("the token would have expired already; choose a time in the future")
        : expiresAt?.ToUnixTimeMilliseconds() ?? 0;

    private static NamedToken Describe(NamedTokenRow token, IEnumerable<NamedTokenUse> recentUses)
    {
        NamedTokenUse? lastUse = recentUses.Append(token.LastUse).MaxBy(static use => use?.TimeMs ?? 0);
        var createdAt = DateTimeOffset.FromUnixTimeMilliseconds(token.CreatedMs);
        return new NamedToken(token.Id, token.User, token.Name, token.Folder.Memory, token.IsReadOnly, createdAt, TimeOf(token.ExpiresMs))
        {
            LastUsedAt = TimeOf(lastUse?.TimeMs ?? 0),
            LastUsedFrom = lastUse?.Address ?? "",
        };
    }

    private static DateTimeOffset? TimeOf(long timeMs) => timeMs == 0 ? null : DateTimeOffset.FromUnixTimeMilliseconds(timeMs);

    private static EtcdException Invalid(string reason) => new(StatusCode.InvalidArgument, "etcdserver: " + reason);
}
