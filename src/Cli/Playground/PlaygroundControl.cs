using System.Net;
using WebEtcd.Shared.Services;

namespace WebEtcd.Cli.Playground;

/// <summary>Accepts the experiments that users start in the nodes' dashboards. It listens on a free loopback port, and requires the token.</summary>
internal sealed class PlaygroundControl : IAsyncDisposable
{
    private readonly WebApplication _app;

    private PlaygroundControl(WebApplication app) => _app = app;

    public Uri Address => new(_app.Urls.First());

    /// <param name="getRunner">
    /// A function, because the runner does not exist yet. It needs the nodes, and the nodes need the address of this server first.
    /// </param>
    /// <param name="print">Prints the result of each experiment.</param>
    public static async Task<PlaygroundControl> StartAsync(PlaygroundAccess access, Func<ExperimentRunner> getRunner, Action<string> print)
    {
        // The other kinds of builder obey ASP.NET Core's variables, and an appsettings.json in the working directory.
        WebApplicationBuilder builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions { ContentRootPath = AppContext.BaseDirectory });
        builder.Services.AddRoutingCore();
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0));
        WebApplication app = builder.Build();
        app.Use((context, next) =>
        {
            if (access.Allows(context.Request.Headers[PlaygroundAccess.TokenHeader]))
            {
                return next(context);
            }

            context.Response.StatusCode = StatusCodes.Status403Forbidden;
            return Task.CompletedTask;
        });
        app.MapGet(
            PlaygroundService.ViewPath,
            async http => await http.Response.WriteAsJsonAsync(await getRunner().ReadViewAsync(), PlaygroundJson.Default.PlaygroundView));
        app.MapPost(PlaygroundService.ExperimentPath, async http =>
        {
            Experiment? experiment = await http.Request.ReadFromJsonAsync(PlaygroundJson.Default.Experiment);
            ExperimentOutcome outcome = await getRunner().DoAsync(experiment!, http.Request.Headers[PlaygroundService.UserTokenHeader].FirstOrDefault());
            print(outcome.Text);
            await http.Response.WriteAsJsonAsync(outcome, PlaygroundJson.Default.ExperimentOutcome);
        });
        await app.StartAsync();
        return new PlaygroundControl(app);
    }

    public ValueTask DisposeAsync() => _app.DisposeAsync();
}
