using WebEtcd.Node.Security;
using WebEtcd.Node.Services.Credentials;
using WebEtcd.Peers;
using WebEtcd.Shared.Services;

namespace WebEtcd.Node.Hosting;

/// <summary>Registers named tokens and the checks of passwords.</summary>
internal static class CredentialServices
{
    public static IServiceCollection AddCredentials(this IServiceCollection services)
    {
        services.AddSingleton<Logins>();
        services.AddSingleton<NamedTokens>();
        services.AddSingleton<TokenUses>();
        services.AddHostedService(p => p.GetRequiredService<TokenUses>());
        services.AddSingleton(p =>
        {
            TokenUses uses = p.GetRequiredService<TokenUses>();
            return new OptionalPeerCall(PeerMethod.TokenUses, (_, _) => uses.AnswerAsync());
        });
        return services.AddSingleton<ICredentialService, CredentialService>();
    }
}
