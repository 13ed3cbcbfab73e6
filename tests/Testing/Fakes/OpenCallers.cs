using WebEtcd.Shared.Services;

namespace WebEtcd.Testing.Fakes;

/// <summary>A cluster whose authentication is off.</summary>
public sealed class OpenCallers : ICallerService
{
    public bool IsAuthenticationEnabled => false;

    public ValueTask<string> NameAsync(CallContext context) => ValueTask.FromResult("");

    public ValueTask<bool> IsRootAsync(CallContext context) => ValueTask.FromResult(true);
}
