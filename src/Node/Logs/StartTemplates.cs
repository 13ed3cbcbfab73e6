namespace WebEtcd.Node.Logs;

/// <summary>Templates of routine lines at the start. A terminal leaves them out before the banner.</summary>
internal static class StartTemplates
{
    public const string Configuration = "Configuration: {Options}";
    public const string FileLimit = "the limit of {Files} open files allows {Clients} client connections; further clients wait";
}
