using System.Collections.Immutable;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;

namespace WebEtcd.StateMachine.Auth;

/// <summary>The named tokens of all users. Immutable. Expiry needs a clock, so the member that receives a request checks it.</summary>
public sealed class NamedTokenTable
{
    internal static readonly NamedTokenTable Empty = Of([], revokedIndex: 0);

    private readonly ImmutableSortedDictionary<string, NamedTokenRow> _tokens;

    private NamedTokenTable(ImmutableSortedDictionary<string, NamedTokenRow> tokens, ulong revokedIndex)
    {
        _tokens = tokens;
        RevokedIndex = revokedIndex;
    }

    /// <summary>Log index of the last revocation; 0 for none.</summary>
    public ulong RevokedIndex { get; }

    /// <summary>Ordered by id. The rows must not be modified.</summary>
    public IEnumerable<NamedTokenRow> All => _tokens.Values;

    public NamedTokenRow? Find(string id) => _tokens.GetValueOrDefault(id);

    internal static NamedTokenTable Of(IEnumerable<NamedTokenRow> tokens, ulong revokedIndex) =>
        new(tokens.ToImmutableSortedDictionary(static token => token.Id, static token => token, StringComparer.Ordinal), revokedIndex);

    internal NamedTokenTable With(NamedTokenRow token) => new(_tokens.SetItem(token.Id, token), RevokedIndex);

    internal NamedTokenTable Without(string id, ulong index) => new(_tokens.Remove(id), index);

    /// <summary>Deleting a user increases the auth revision, which rejects the requests that are under way with these tokens.</summary>
    internal NamedTokenTable WithoutUser(string user) => Of(All.Where(token => token.User != user), RevokedIndex);
}

/// <summary>
/// Changes of named tokens. They leave the auth revision as it is: otherwise each of them would make all JWTs outdated, and an old
/// log would give another revision.
/// </summary>
internal sealed class NamedTokenChanges(AuthStore store)
{
    private const int MaxTokensOfUser = 100;

    public EtcdError? Apply(NamedTokenRequest request, ulong index) => request.ChangeCase switch
    {
        NamedTokenRequest.ChangeOneofCase.Create => Create(request.Create),
        NamedTokenRequest.ChangeOneofCase.Revoke => Revoke(request.Revoke, index),
        NamedTokenRequest.ChangeOneofCase.Used => RecordUses(request.Used),
        _ => null,
    };

    private EtcdError? Create(NamedTokenRow token)
    {
        NamedTokenTable tokens = store.State.NamedTokens;
        if (store.State.FindUser(token.User) is null)
        {
            return EtcdErrors.UserNotFound;
        }

        NamedTokenRow[] ofUser = [.. tokens.All.Where(other => other.User == token.User)];
        if (tokens.Find(token.Id) is not null || ofUser.Any(other => other.Name == token.Name))
        {
            return CredentialErrors.TokenNameTaken;
        }

        if (ofUser.Length >= MaxTokensOfUser)
        {
            return CredentialErrors.TooManyTokens;
        }

        Save(tokens.With(token));
        return null;
    }

    private EtcdError? Revoke(string id, ulong index)
    {
        // The index is set for an unknown token too, so that it is the same on a member whose old checkpoint lacks the tokens.
        bool exists = store.State.NamedTokens.Find(id) is not null;
        Save(store.State.NamedTokens.Without(id, index));
        return exists ? null : CredentialErrors.TokenNotFound;
    }

    private EtcdError? RecordUses(NamedTokenUses uses)
    {
        NamedTokenTable tokens = store.State.NamedTokens;
        foreach (NamedTokenUse use in uses.Uses)
        {
            if (tokens.Find(use.Id) is { } token && use.TimeMs > (token.LastUse?.TimeMs ?? 0))
            {
                NamedTokenRow changed = token.Clone();
                changed.LastUse = use;
                tokens = tokens.With(changed);
            }
        }

        Save(tokens);
        return null;
    }

    private void Save(NamedTokenTable tokens)
    {
        AuthState state = store.State;
        store.Replace(new AuthState(state.IsEnabled, state.Revision, state.Users, state.Roles, tokens));
    }
}
