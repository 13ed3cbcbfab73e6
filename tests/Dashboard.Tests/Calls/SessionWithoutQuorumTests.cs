using System.Security.Claims;
using AngleSharp.Dom;
using Google.Protobuf;
using Microsoft.AspNetCore.Components.Authorization;
using Microsoft.Extensions.DependencyInjection;
using WebEtcd.Dashboard.Calls;
using WebEtcd.Dashboard.Pages.Storage;
using WebEtcd.Dashboard.Tests.Rendering;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;

namespace WebEtcd.Dashboard.Tests.Calls;

/// <summary>A member checks a sign-in without a quorum against users that may be outdated. Only the page keeps that session from changing anything.</summary>
public sealed class SessionWithoutQuorumTests
{
    private const string Token = "without-quorum";

    private static readonly ByteString Key = ByteString.CopyFromUtf8("k");

    [Fact]
    public async Task The_session_only_reads_until_the_quorum_returns()
    {
        await using DashboardContext context = new();
        Callers callers = new();
        PageServices pages = SignIn(context, callers, Token);
        IKeyValueService keys = pages.Get<IKeyValueService>();
        context.Store.Put("k", "old");

        Assert.Single((await keys.RangeAsync(new RangeRequest { Key = Key }, CallContext.None)).Kvs);
        await AssertRefusedAsync(async () => await keys.DeleteRangeAsync(new DeleteRangeRequest { Key = Key }, CallContext.None));
        await AssertRefusedAsync(async () => await pages.Get<IMaintenanceService>().DefragmentAsync(new(), CallContext.None));
        await AssertRefusedAsync(() => pages.Runs.DismissAsync(new RunMark(RunKind.Delete, Revision: 2, Id: 1), CallContext.None));
        Assert.Single(context.Store.All());

        callers.HasQuorum = true;
        await keys.DeleteRangeAsync(new DeleteRangeRequest { Key = Key }, CallContext.None);
        Assert.Empty(context.Store.All());
    }

    [Fact]
    public async Task A_session_that_began_with_a_quorum_is_not_restricted()
    {
        await using DashboardContext context = new();
        PageServices pages = SignIn(context, new Callers(), "earlier");

        await pages.Get<IKeyValueService>().PutAsync(new PutRequest { Key = Key }, CallContext.None);

        Assert.Single(context.Store.All());
    }

    [Fact]
    public async Task Defragment_is_refused_before_its_confirmation()
    {
        await using DashboardContext context = new();
        SignIn(context, new Callers(), Token);
        IElement button = context.Open<StoragePage>("/ui/storage").FindAll("button").Single(each => each.TextContent == "Defragment…");
        Assert.Equal((true, PageServices.NoQuorum.Message), (button.HasAttribute("disabled"), button.GetAttribute("title")));
    }

    private static async Task AssertRefusedAsync(Func<Task> change) =>
        Assert.Equal(PageServices.NoQuorum, (await Assert.ThrowsAsync<EtcdException>(change)).Error);

    private static PageServices SignIn(DashboardContext context, Callers callers, string token)
    {
        context.Services.AddSingleton<ICallerService>(callers);
        context.Services.AddSingleton<AuthenticationStateProvider>(new Session(token));
        return context.Services.GetRequiredService<PageServices>();
    }

    private sealed class Session(string token) : AuthenticationStateProvider
    {
        public override Task<AuthenticationState> GetAuthenticationStateAsync() =>
            Task.FromResult(new AuthenticationState(new ClaimsPrincipal(new ClaimsIdentity([new Claim("webetcd:token", token)]))));
    }

    private sealed class Callers : ICallerService
    {
        public bool HasQuorum { get; set; }

        public bool IsAuthenticationEnabled => true;

        public ValueTask<string> NameAsync(CallContext context) => new("root");

        public ValueTask<bool> IsRootAsync(CallContext context) => new(true);

        public bool MayOnlyRead(string? token) => token == Token && !HasQuorum;
    }
}
