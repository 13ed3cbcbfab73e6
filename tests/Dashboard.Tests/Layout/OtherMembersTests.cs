using Bunit;
using Microsoft.Extensions.DependencyInjection;
using WebEtcd.Dashboard.Layout;
using WebEtcd.Dashboard.Streams;
using WebEtcd.Dashboard.Tests.Rendering;

namespace WebEtcd.Dashboard.Tests.Layout;

public sealed class OtherMembersTests
{
    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task Each_list_of_origins_is_sent_once_also_to_a_slow_browser()
    {
        await using DashboardContext context = new(members: 2);
        JSRuntimeInvocationHandler calls = context.JSInterop.SetupVoid("webetcdLaterMembers.set", _ => true);
        context.Render<OtherMembers>();
        int updates = 0;
        context.Services.GetRequiredService<ClusterFeed>().Changed += () => Task.FromResult(Interlocked.Increment(ref updates));

        await UpdateTwiceAsync();
        calls.SetVoidResult();
        await UpdateTwiceAsync();
        Assert.Single(calls.Invocations);

        context.Observer.Publish(context.Observer.Current.With(2, member => member with { ClientUrls = ["http://later:1"] }));
        await Testing.Patience.UntilAsync(() => calls.Invocations.Count == 2);
        Assert.Equal(["infra1", "http://later:1", "always"], (string[])calls.Invocations.Last().Arguments[0]!);

        Task UpdateTwiceAsync()
        {
            int due = Volatile.Read(ref updates) + 2;
            return Testing.Patience.UntilAsync(() => Volatile.Read(ref updates) >= due);
        }
    }
}
