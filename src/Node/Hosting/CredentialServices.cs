using WebEtcd.Node.Options;
using WebEtcd.Node.Security;
using WebEtcd.Node.Services;
using WebEtcd.Node.Services.Credentials;
using WebEtcd.Peers;
using WebEtcd.Shared.Foundation;
using WebEtcd.Shared.Services;
using WebEtcd.StateMachine;

namespace WebEtcd.Node.Hosting;

/// <summary>Registers named tokens, sign-outs and the checks of passwords.</summary>
internal static class CredentialServices
{
    public static IServiceCollection AddCredentials(this IServiceCollection services)
    {
        services.AddSingleton<Logins>();
        services.AddSingleton<NamedTokens>();
        services.AddSingleton<TokenFindings>();
        services.AddSingleton<TokenUses>();
        services.AddHostedService(p => p.GetRequiredService<TokenUses>());
        services.AddSignOuts();
        return services.AddSingleton<ICredentialService, CredentialService>();
    }

    private static void AddSignOuts(this IServiceCollection services)
    {
        services.AddSingleton<SignOutList>();
        services.AddSingleton(p =>
        {
            EtcdStateMachine machine = p.GetRequiredService<EtcdStateMachine>();
            ulong memberId = p.GetRequiredService<ResponseHeaders>().MemberId;
            return new SignOutService(
                p.GetRequiredService<SignOutList>(),
                p.GetRequiredService<ITokenFormat>(),
                p.GetRequiredService<SimpleTokens>(),
                p.GetRequiredService<LocalSessions>(),
                machine.Auth,
                p.GetRequiredService<SecurityOptions>(),
                p.GetRequiredService<IPeerTransport>(),
                () => machine.Membership.OthersThan(memberId),
                p.GetRequiredService<CoalescedTime>());
        });
        services.AddSingleton<ISignOutService>(p => p.GetRequiredService<SignOutService>());
        services.AddHostedService(p => p.GetRequiredService<SignOutService>());
    }
}
