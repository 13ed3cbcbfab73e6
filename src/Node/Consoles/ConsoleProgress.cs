namespace WebEtcd.Node.Consoles;

/// <summary>Prints how far a copy is: in a terminal on one line, otherwise one line for each tenth.</summary>
internal sealed class ConsoleProgress(TextWriter writer, bool isTerminal) : IDisposable
{
    private const int LinePercent = 10;

    private int _shownPercent;
    private bool _isLineOpen;

    /// <param name="share">From 0 to 1.</param>
    public void Report(double share)
    {
        int percent = (int)(Math.Clamp(share, 0, 1) * 100);
        percent -= isTerminal ? 0 : percent % LinePercent;
        if (percent > _shownPercent)
        {
            _shownPercent = percent;
            _isLineOpen = isTerminal;
            string text = FormattableString.Invariant($"Copied {percent} %");
            writer.Write(isTerminal ? "\r" + text : text + writer.NewLine);
        }
    }

    public void Dispose()
    {
        if (_isLineOpen)
        {
            _isLineOpen = false;
            writer.WriteLine();
        }
    }
}
