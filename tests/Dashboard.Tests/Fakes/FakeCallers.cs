using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Services;

namespace WebEtcd.Dashboard.Tests.Fakes;

/// <summary>Authentication with users by token.</summary>
internal sealed class FakeCallers : ICallerService, ISignOutService
{
    /// <summary>Names by token.</summary>
    public Dictionary<string, string> Names { get; } = new(StringComparer.Ordinal);

    /// <summary>The user of calls without a valid token; null refuses them.</summary>
    public string? AnybodyIs { get; set; }

    public EtcdError Refusal { get; set; } = EtcdErrors.InvalidAuthToken;

    public bool IsAuthenticationEnabled { get; set; } = true;

    /// <summary>All users have the role root.</summary>
    public bool AllAreRoot { get; set; } = true;

    public List<string> SignedOut { get; } = [];

    public Task SignOutAsync(string token)
    {
        SignedOut.Add(token);
        return Task.CompletedTask;
    }

    public async Task<string> ReplaceAsync(string previous, string token)
    {
        if (Names.GetValueOrDefault(previous) == Names.GetValueOrDefault(token))
        {
            return previous;
        }

        await SignOutAsync(previous);
        return token;
    }

    public bool IsSignedOut(string token) => SignedOut.Contains(token);

    public async ValueTask<bool> IsRootAsync(CallContext context)
    {
        await NameAsync(context);
        return AllAreRoot;
    }

    public ValueTask<string> NameAsync(CallContext context) => context.Token is { } token && Names.TryGetValue(token, out string? name)
        ? ValueTask.FromResult(name)
        : ValueTask.FromResult(AnybodyIs ?? throw new EtcdException(Refusal));
}
