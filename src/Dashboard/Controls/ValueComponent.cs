using Microsoft.AspNetCore.Components;
using Microsoft.Extensions.DependencyInjection;
using WebEtcd.Dashboard.Security;
using WebEtcd.Logic.Work;
using WebEtcd.Shared.Services;

namespace WebEtcd.Dashboard.Controls;

/// <summary>Base of the components that only interpret the values which they are given. Their work waits in the name of the page's user.</summary>
public abstract class ValueComponent : ComponentBase, IDisposable
{
    private readonly CancellationTokenSource _closed = new();

    /// <summary>For <see cref="ValueWork{TKey, T}"/>. It is canceled when the component leaves the page.</summary>
    private protected CallContext Call => User.Call(_closed.Token);

    [Inject]
    private protected IServiceProvider Services { get; set; } = null!;

    private protected Ledger Ledger => Services.GetRequiredService<Ledger>();

    private PageUser User => field ??= Services.GetRequiredService<PageUser>();

    public void Dispose()
    {
        _closed.Cancel();
        GC.SuppressFinalize(this);
    }
}
