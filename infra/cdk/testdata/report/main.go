// Command report stands for a job in the package's example.
package main

func main() {}
