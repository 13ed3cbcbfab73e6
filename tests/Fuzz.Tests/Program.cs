using WebEtcd.Fuzz.Tests.Engine;
using Xunit.Runner.InProc.SystemConsole;

namespace WebEtcd.Fuzz.Tests;

internal static class Program
{
    public static int Main(string[] args) => args switch
    {
        ["fuzz", .. var names] => Campaign.Run(names, savesInputs: false),
        ["save", .. var names] => Campaign.Run(names, savesInputs: true),
        [Worker.Command, .. var rest] => Worker.Run(rest),
        _ => ConsoleRunner.Run(args).GetAwaiter().GetResult(),
    };
}
