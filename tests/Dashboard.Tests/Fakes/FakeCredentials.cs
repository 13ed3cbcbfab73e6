using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;

namespace WebEtcd.Dashboard.Tests.Fakes;

/// <summary>Keeps tokens in a list, and records a change of the password.</summary>
internal sealed class FakeCredentials : ICredentialService
{
    public const string Secret = "wet_0123";

    public List<NamedToken> Tokens { get; } = [];

    public PasswordChange? Change { get; private set; }

    /// <summary>The error of all changes; null if they succeed.</summary>
    public EtcdError? Refusal { get; set; }

    public ValueTask<IReadOnlyList<NamedToken>> ListTokensAsync(CallContext context) => new([.. Tokens]);

    public ValueTask<CreatedToken> CreateTokenAsync(NewToken request, CallContext context)
    {
        ThrowIfRefused();
        byte[] folder = KeyFolder.Of(request.Folder.Span);
        NamedToken token = new(request.Name, request.User!, request.Name, folder, request.IsReadOnly, DateTimeOffset.UtcNow, request.ExpiresAt);
        Tokens.Add(token);
        return new(new CreatedToken(token, Secret));
    }

    public ValueTask<NamedToken> RevokeTokenAsync(TokenRevocation request, CallContext context)
    {
        ThrowIfRefused();
        NamedToken token = Tokens.Single(token => token.Id == request.Id);
        Tokens.Remove(token);
        return new(token);
    }

    public ValueTask<string> ChangeOwnPasswordAsync(PasswordChange request, CallContext context)
    {
        ThrowIfRefused();
        Change = request;
        return new("alice");
    }

    private void ThrowIfRefused()
    {
        if (Refusal is not null)
        {
            throw new EtcdException(Refusal);
        }
    }
}
