using WebEtcd.Node.Audit;
using WebEtcd.Shared.Services;

namespace WebEtcd.Node.Services.Audited;

internal sealed class AuditedCredentialService(ICredentialService inner, AuditTrail trail) : ICredentialService
{
    public ValueTask<IReadOnlyList<NamedToken>> ListTokensAsync(CallContext context) =>
        trail.ReadAsync("TokenList", context, inner.ListTokensAsync);

    public ValueTask<CreatedToken> CreateTokenAsync(NewToken request, CallContext context) =>
        trail.ChangeAsync("TokenCreate", request, context, inner.CreateTokenAsync);

    public ValueTask<NamedToken> RevokeTokenAsync(TokenRevocation request, CallContext context) =>
        trail.ChangeAsync("TokenRevoke", request, context, inner.RevokeTokenAsync);

    public ValueTask<string> ChangeOwnPasswordAsync(PasswordChange request, CallContext context) =>
        trail.ChangeAsync("ChangeOwnPassword", request, context, inner.ChangeOwnPasswordAsync);
}
