using WebEtcd.Logic.Values;
using WebEtcd.Logic.Work;
using WebEtcd.Shared.Memory;
using WebEtcd.Shared.Services;

namespace WebEtcd.Logic.Tests.Values;

/// <summary>Settings of <see cref="Interpretation"/> for one test, until the result is disposed.</summary>
internal static class ValueHosts
{
    /// <summary>Unexpected exceptions reach the caller. The budget still applies.</summary>
    public static IDisposable WithoutFallback() =>
        Interpretation.Use(static host => host with { OnFailure = System.Runtime.ExceptionServices.ExceptionDispatchInfo.Throw });

    /// <summary>The budget is that of a node with this limit and an empty store.</summary>
    public static IDisposable WithMemoryLimit(long limitBytes) =>
        Interpretation.Use(host => host with { Ledger = new Ledger(new MemoryBudget(Ceilings.HeapOf(limitBytes)), TimeProvider.System) });

    /// <summary>Runs the work as a request does. Its last attempt runs on one thread, so it can count its own allocations.</summary>
    public static T RunAsRequest<T>(Func<T> work) =>
        Task.Run(() => Interpretation.Host.Ledger.InterpretAsync(work, CallContext.None).AsTask()).GetAwaiter().GetResult();
}
